name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.job.part }} ${{ matrix.job.shard }} on Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    timeout-minutes: 25
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24, 26]
        job:
          - { part: quick }
          - { part: partitions }
          - { part: long, shard: 1/3 }
          - { part: long, shard: 2/3 }
          - { part: long, shard: 3/3 }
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
      - run: sudo env "PATH=$PATH" INSTALL_FROM_GIT=yes SHARD=${{ matrix.job.shard }} .ci/run ${{ matrix.job.part }}

  smoke:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      # It packs and installs the package, then tries three nodes, a script, a leader kill, a backup and a restart.
      - run: node tools/smoke.js
