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
      - run: docker run --detach --read-only --name node tessera
      - run: docker exec node sh -c 'until valkey-cli ping; do sleep 0.2; done'
        timeout-minutes: 1
      - run: docker stop node
