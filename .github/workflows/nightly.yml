# NOT YET RUN on GitHub. It runs what is too costly for `.ci/run`.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    env:
      # Ubuntu has Chromium only as a snap. `.ci/run` covers the browser.
      SCHISM_MAY_SKIP: 'true'
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: sudo apt-get update && sudo apt-get install -y qemu-system-x86 redis-server
      - run: npm run nightly
