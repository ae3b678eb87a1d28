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
    runs-on: ubuntu-latest
    # .ci/run needs Debian, npm and root.
    container: node:24-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run
  image:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - run: docker build --tag tessera .
      - run: docker run --detach --read-only --name node --env VALKEY_EXTRA_FLAGS='--requirepass secret' tessera
      - run: until docker logs node | grep -F '* Ready to accept connections'; do sleep 0.2; done
        timeout-minutes: 1
      - run: docker exec node valkey-cli ping | grep NOAUTH
      - run: docker exec --env VALKEYCLI_AUTH=secret node valkey-cli ping | grep PONG
      - run: docker exec node grep -P '^Uid:\t999\t' /proc/1/status
      - run: docker stop node
