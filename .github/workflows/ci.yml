name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # As root on Debian, the tests install the servers that they need (scripts/debian-tools.ts).
    container:
      image: node:24-bookworm
      # Tests kill supervisors, whose orphans need an init process to reap them, and they run strace.
      options: --init --cap-add SYS_PTRACE --shm-size 1g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The checkout belongs to the runner's user, and the tests run as root.
      - run: chown -R root:root .
      - run: .ci/run
