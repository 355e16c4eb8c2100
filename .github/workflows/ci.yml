name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        node: [20, 24, 26]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
      # .ci/run installs Redis 8 with it.
      - uses: mamba-org/setup-micromamba@v2
      # Root installs the system packages and creates the network namespaces of the partition tests.
      - run: sudo env "PATH=$PATH" INSTALL_FROM_GIT=yes .ci/run
