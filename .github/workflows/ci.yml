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
    # .ci/run needs Debian, npm and root. Without privileges it skips the tests of io_uring, full disks and private networks.
    container: { image: 'node:24-bookworm', options: --privileged }
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        # .ci/format reads the history.
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: .ci/run
  macos:
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      # The system's openssl is LibreSSL, and its listen queue of 128 is too short for the tests with many clients.
      - run: brew install openssl@3 && echo "$(brew --prefix openssl@3)/bin" >> "$GITHUB_PATH"
      - run: sudo sysctl -w kern.ipc.somaxconn=4096
      - run: npm ci --no-audit --no-fund
      - run: npm test
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: azure/setup-helm@v5
      - run: npm install --global npm@12
      - run: npm ci --no-audit --no-fund
      - run: npm run test:long -- test/packaging/git-install.test.ts
      - run: |
          tag=v$(node --print 'require("./package.json").version')
          .ci/build-release "$tag" "$GITHUB_REPOSITORY" release
          node_modules/.bin/node test/packaging/rehearse-release.ts "$tag" release
  cores:
    # These runners have four cores in a public repository.
    runs-on: ubuntu-latest
    container: node:24-trixie
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends redis-server redis-tools valkey-server
      - run: npm ci --no-audit --no-fund
      - run: mkdir results && npm run bench -- --parts cores --out results
      - run: cat results/cores.md >> "$GITHUB_STEP_SUMMARY"
  chart:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: azure/setup-helm@v5
      - run: npm ci --no-audit --no-fund
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends redis-tools
      # The pods run in namespaces of their own, which Ubuntu allows only with this.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm run test:long -- --maxWorkers 1 test/deploy
  image:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
      - run: docker build --build-arg "TESSERA_COMMIT=$GITHUB_SHA" --tag tessera .
      - run: docker run --detach --read-only --name node --env VALKEY_EXTRA_FLAGS='--requirepass secret' tessera
      - run: until docker logs node | grep -F '* Ready to accept connections'; do sleep 0.2; done
        timeout-minutes: 1
      - run: docker exec node valkey-cli ping | grep NOAUTH
      - run: docker exec --env VALKEYCLI_AUTH=secret node valkey-cli ping | grep PONG
      - run: docker exec node grep -P '^Uid:\t999\t' /proc/1/status
      - run: docker stop node
