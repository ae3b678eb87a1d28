name: CI

on:
  push:
  pull_request:
  # New releases of Node appear without any change here.
  schedule:
    - cron: '17 4 * * 1'

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # .ci/run needs Debian, npm and root.
    container: node:24-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run
  cores:
    # These runners have four cores in a public repository.
    runs-on: ubuntu-latest
    container: node:24-trixie
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends redis-server redis-tools valkey-server
      - run: npm ci --no-audit --no-fund
      - run: mkdir results && npm run bench -- --parts cores --out results
      - run: cat results/cores.md >> "$GITHUB_STEP_SUMMARY"
  chart:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: azure/setup-helm@v4
      - run: npm ci --no-audit --no-fund
      # The pods run in namespaces of their own, which Ubuntu allows only with this.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm run test:long -- --maxWorkers 1 test/deploy
  image:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - run: docker build --build-arg "TESSERA_COMMIT=$GITHUB_SHA" --tag tessera .
      - run: docker run --detach --read-only --name node --env VALKEY_EXTRA_FLAGS='--requirepass secret' tessera
      - run: until docker logs node | grep -F '* Ready to accept connections'; do sleep 0.2; done
        timeout-minutes: 1
      - run: docker exec node valkey-cli ping | grep NOAUTH
      - run: docker exec --env VALKEYCLI_AUTH=secret node valkey-cli ping | grep PONG
      - run: docker exec node grep -P '^Uid:\t999\t' /proc/1/status
      - run: docker stop node
