name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      parts:
        description: A JSON list with the arguments of .ci/run for each job. By default, the jobs run all groups.
        type: string

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # scripts/test-plan.test.ts checks that every group is here.
        part: >-
          ${{ fromJSON(inputs.parts || '[
          "--only check --only conformance --only cluster --only unit --only readme --only simulator",
          "--only histories --only engine-histories --only tiers --only servers",
          "--only long-unit",
          "--only faults",
          "--only operators",
          "--only browsers",
          "--only processes"
          ]') }}
    # As root on Debian, the tests install the servers that they need (scripts/debian-tools.ts).
    container:
      image: node:26-bookworm
      # Tests kill supervisors, whose orphans need an init process to reap them. They also run strace and mount disks.
      options: --init --privileged --shm-size 1g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # One test runs an earlier release from the history.
          fetch-depth: 0
      # The tests install Pyro5 from conda-forge (scripts/conda-tools.ts).
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-version: 2.9.0-0
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to the runner's user, and the tests run as root.
      - run: chown -R root:root .
      - run: .ci/run ${{ matrix.part }}
