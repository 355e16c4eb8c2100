name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - run: node tools/check-release.js "$GITHUB_REF_NAME"
      - run: docker save --output "tmp/release/balsa-image-${GITHUB_REF_NAME#v}.tar" "balsa:${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with:
          name: balsa-${{ github.ref_name }}
          path: tmp/release
          if-no-files-found: error
