name: New seeds

# CI repeats fixed seeds. This tries new ones, and a failure prints the command that replays it.
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          # Without --from, the simulator draws its first seed.
          - name: simulator
            command: npm run bazaar -- sim --minutes 30 --seconds 30
          # Only the seeds from 500,000 to 999,999 have webhooks.
          - name: simulator with webhooks
            command: npm run bazaar -- sim --seeds 200 --seconds 20 --from $((500000 + GITHUB_RUN_NUMBER % 2500 * 200))
          - name: fuzzer
            command: npm run fuzz -- --seed $((GITHUB_RUN_NUMBER + 1)) --ignore-latency
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci
      - run: ${{ matrix.command }}

  # CI runs only two of these tests. The others take longer, and draw their damage from a new seed.
  self-healing:
    uses: ./.github/workflows/ci.yml
    with:
      parts: '["--full test/processes/faults/self-healing.test.ts"]'
