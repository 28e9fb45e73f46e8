# NOT YET RUN: this workflow has been checked with actionlint, but never on GitHub. docs/guides/troubleshooting.md says what was run where.
# `.ci/run` is the whole check, with containers and a browser.
name: test
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # Some tests run programs in these languages.
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm run build
      - name: Find a seeded bug in a simulation
        run: node bin/schism.mjs hunt raft --option bug=RA3 --faults partition --expect violation:stale-read
      - name: Test a program
        run: node bin/schism.mjs test --program examples/program/node.mjs --workload broadcast --faults partition
      - run: npm test -- --no-build
      # Only the Linux machines have an engine for Linux containers.
      - name: Lose writes in containers
        if: runner.os == 'Linux'
        run: npm start
