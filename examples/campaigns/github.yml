# GitHub: a nightly campaign with four workers. This file passes the workflow schema, but we have NOT RUN it.
# The secret SCHISM_QUEUE is the address of a Redis that the runners can reach: rediss://:PASSWORD@HOST:PORT.
# The secret SCHISM_QUEUE_SECRET signs the jobs; "openssl rand -hex 32" makes one.
name: campaign
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency: campaign
env:
  SCHISM_QUEUE: ${{ secrets.SCHISM_QUEUE }}
  SCHISM_QUEUE_SECRET: ${{ secrets.SCHISM_QUEUE_SECRET }}
jobs:
  worker:
    runs-on: ubuntu-latest
    timeout-minutes: 200
    strategy:
      fail-fast: false
      matrix:
        worker: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npx schism worker --name runner-${{ matrix.worker }} --allow-code --once --budget 190m
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 200
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      # Restore what last night's hunt has covered, so that this one continues.
      - uses: actions/cache/restore@v6
        with:
          path: results/runs/hunts
          key: campaign-${{ github.run_id }}
          restore-keys: campaign-
      - run: npx schism hunt ./my-system.ts --all --queue "$SCHISM_QUEUE" --budget 170m
      - if: always()
        uses: actions/cache/save@v6
        with:
          path: results/runs/hunts
          key: campaign-${{ github.run_id }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: campaign
          path: results
