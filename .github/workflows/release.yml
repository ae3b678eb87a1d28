name: Release

# A tag such as v1.2.3 or v1.2.3-rc.1 publishes both npm packages, the image and the chart. Only the last job can write anywhere, and it builds
# nothing. docs/development.md says what has to be set up first.
on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    container: { image: 'node:24-bookworm', options: --privileged }
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        # .ci/format reads the history.
        with: { fetch-depth: 0 }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - run: NO_SKIPS=yes .ci/run
      - run: PATH=/opt/tessera-test-tools/bin:$PATH npm run test:timing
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
  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    env:
      TESSERA_COMMIT: ${{ github.sha }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: azure/setup-helm@v5
      - run: npm install --global npm@12
      - run: npm ci --no-audit --no-fund
      - run: .ci/build-release "$GITHUB_REF_NAME" "$GITHUB_REPOSITORY" release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release
          if-no-files-found: error
      - run: node_modules/.bin/node test/packaging/rehearse-release.ts "$GITHUB_REF_NAME" release
  image:
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-latest }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
      - run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCH"
          docker build --build-arg "TESSERA_COMMIT=$GITHUB_SHA" --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --tag "$image" .
          docker run --rm --read-only --user 999 "$image" --version | grep -F "v=${GITHUB_REF_NAME#v} sha=${GITHUB_SHA::8}"
          docker save --output image.tar "$image"
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.arch }}
          path: image.tar
          if-no-files-found: error
  publish:
    needs: [test, chart, packages, image]
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
      # npm exchanges this job's identity for the right to publish.
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: azure/setup-helm@v5
      - uses: actions/download-artifact@v8
      - name: Load the images and log in
        run: |
          npm install --global npm@12
          for arch in amd64 arm64; do docker load --input "image-$arch/image.tar"; done
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      # This comes first, since only npm depends on settings outside the repository.
      - run: .ci/publish-packages "$GITHUB_REF_NAME" release https://registry.npmjs.org
      - name: Push the image and the chart
        run: |
          version=${GITHUB_REF_NAME#v}
          image="ghcr.io/${GITHUB_REPOSITORY,,}:$version"
          for arch in amd64 arm64; do docker push "$image-$arch"; done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          helm push "release/tessera-$version.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      - name: Create the release on GitHub
        env:
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release view "$GITHUB_REF_NAME" > /dev/null 2>&1 ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$IS_PRERELEASE" --notes 'CHANGELOG.md says what has changed.'
          gh release upload "$GITHUB_REF_NAME" --clobber release/*
