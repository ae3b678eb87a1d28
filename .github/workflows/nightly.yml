name: Nightly

# The system and timing tests, the coverage, and the randomized tests for longer and with other seeds each night.
on:
  schedule:
    - cron: '43 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  node:
    name: the pinned Node is the newest of its line
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: node test/packaging/update-node.ts && git diff --exit-code
  long:
    runs-on: ubuntu-latest
    container: { image: 'node:24-bookworm', options: --privileged }
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: NO_SKIPS=yes .ci/install /opt/tools && echo /opt/tools/bin >> "$GITHUB_PATH"
      - run: npm ci --no-audit --no-fund
      - run: TEST_VARY_THREADS=all npm run test:system
      - if: ${{ !cancelled() }}
        run: npm run test:timing
      - run: TEST_LONG=1 npm run test:late
      - run: npm run fuzz:commands -- --seed "$GITHUB_RUN_NUMBER" --count 100000
  coverage:
    runs-on: ubuntu-latest
    # This container forbids io_uring, so the whole suite runs on epoll.
    container: node:24-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: npm ci --no-audit --no-fund
      - run: npm run coverage
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: coverage
  random:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    # Partitions need a network namespace and ip.
    container: { image: 'node:24-bookworm', options: --privileged }
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: whole nodes, run: 'sim -- --seed $SEED --runs 5000 --jobs 2 --minutes 75 --keep-going --traces traces' }
          - { name: one steady node, run: 'sim -- --topology steady --seed $SEED --runs 400 --jobs 2 --minutes 60 --keep-going --traces traces' }
          - { name: same seed and same trace, run: 'sim -- --seed $SEED --runs 500 --twice' }
          - { name: coverage of whole nodes, run: 'sim -- --seed $SEED --runs 200 --coverage' }
          - { name: planted bugs, run: 'sim -- --bug all --runs 1000' }
          - { name: cluster core, run: 'sim:core -- --seed $SEED --runs 2000' }
          - { name: moving slots, run: 'sim:core -- --seed $SEED --runs 2000 --moves' }
          - { name: switching replication, run: 'sim:core -- --seed $SEED --runs 2000 --switch' }
          - { name: kills, run: 'crash -- --seed $SEED --kills 100' }
          - { name: kills with values on disk, run: 'crash -- --seed $SEED --kills 100 --cold' }
          - { name: primaries that end, run: 'crash -- --seed $SEED --primaries 200' }
          - { name: groups, run: 'crash -- --seed $SEED --group 300 --of tessera' }
          - { name: soak, run: 'soak -- --seed $SEED --seconds 3600' }
          - { name: fuzz, run: 'fuzz -- --seed $SEED --seconds 1800' }
          - { name: memory limits, run: 'fuzz:memory -- --seed $SEED --minutes 60' }
    steps:
      - uses: actions/checkout@v6
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends redis-server redis-tools iproute2
      - run: npm ci --no-audit --no-fund
      - run: export SEED=$((GITHUB_RUN_NUMBER * 100000)) && npm run ${{ matrix.run }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: traces-${{ strategy.job-index }}
          path: traces
          if-no-files-found: ignore
