# NOT YET RUN on GitHub. Runs `npm run acceptance` every night. A pass takes several hours and needs root on Debian 12,
# which GitHub does not host. So register a disposable machine with the label `acceptance`, whose runner is root. It needs
# helm, pytest, and the compilers that corpus/runtimes/README.md lists.
name: acceptance
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: acceptance
jobs:
  acceptance:
    runs-on: [self-hosted, linux, acceptance]
    timeout-minutes: 900
    steps:
      - uses: actions/checkout@v7
        with:
          # "Re-run jobs" keeps the results: it resumes the pass, and a failure stays one.
          clean: ${{ github.run_attempt == 1 }}
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: bash scripts/suite/install-test-tools.sh
      - run: apt-get update -qq && apt-get install -y -qq libpython3.11-testsuite golang-1.19-go golang-1.19-src musl-tools
      - run: npm ci --ignore-scripts --no-audit --no-fund
      - run: npm run acceptance
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: acceptance-${{ github.run_attempt }}
          path: |
            results/runs/acceptance/*/junit.xml
            results/runs/acceptance/*/*/*/output.log
