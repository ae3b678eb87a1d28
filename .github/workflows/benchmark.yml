name: Benchmark

# `tessera benchmark` from the installed package. In a public repository these runners have four cores.
on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  benchmark:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # Debian 13 has Redis 8. Docker's default profile forbids io_uring.
    container: { image: 'node:24-trixie', options: --security-opt seccomp=unconfined }
    timeout-minutes: 20
    defaults:
      # This sets pipefail.
      run: { shell: bash }
    steps:
      - uses: actions/checkout@v6
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends redis-server
      - run: npm ci --no-audit --no-fund
      - run: npm pack --pack-destination /tmp && npm install --global /tmp/tessera-server-*.tgz
      - run: tessera benchmark | tee tessera-benchmark.txt
      - run: sed 's/^/    /' tessera-benchmark.txt >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        with:
          name: benchmark-${{ matrix.runner }}
          path: tessera-benchmark.*
          if-no-files-found: error
