/**
 * Whole runs of the job queues. The known bug of Graphile Worker and docs/discoveries/ have the runs that must fail.
 * @module-tag nightly
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const root = join(import.meta.dirname, '../..')
const store = mkdtempSync(join(tmpdir(), 'schism-job-queues-'))
afterAll(() => rmSync(store, { recursive: true, force: true }))

/** The first run on a machine has to build the images. */
const withImages = { timeout: 900_000 }

const runTest = (words: string) =>
  execa('node', ['bin/schism.mjs', 'test', ...words.split(' '), '--store', store], {
    cwd: root,
    all: true,
    reject: false,
    env: { NO_COLOR: '1' },
  })

test.each(['bullmq', 'bullmq-sentinel', 'pg-boss'])(
  '%s keeps its promise without faults',
  withImages,
  async (system) => {
    // A cancellation could meet a bug of pg-boss (docs/discoveries/pg-boss-finished-job-runs-again.md).
    const { all, exitCode } = await runTest(
      `${system} --nodes 1 --time-limit 6 --rate 20 --concurrency 2 --seed 1 -o cancels=0`,
    )
    expect(exitCode, all).toBe(0)
  },
)

test('pg-boss-replicated keeps its promise through a failover', withImages, async () => {
  const plan = join(store, 'kill-primary.json')
  const episodes = [{ at: 3, for: 22, fault: 'kill', plan: { targets: 'primary' } }]
  writeFileSync(plan, JSON.stringify({ episodes }))
  const { all, exitCode } = await runTest(
    `pg-boss-replicated --nodes 2 --time-limit 30 --rate 10 --concurrency 2 --seed 1 -o cancels=0 --plan ${plan}`,
  )
  expect(exitCode, all).toBe(0)
  expect(new Set(all.match(/leader: p\d/g)).size, all).toBeGreaterThan(1)
})

test('pg-boss runs a cancelled job on virtual time', withImages, async () => {
  const { all, exitCode } = await runTest(
    'pg-boss --cluster lockstep --nodes 1 --concurrency 4 --time-limit 2 --seed 2 -o mode=local-group-concurrency ' +
      '--plan docs/discoveries/pg-boss-cancelled-job-runs.json --expect violation:changed-outcome',
  )
  expect(exitCode, all).toBe(0)
})

test('bullmq-sentinel breaks a promise if its primary is cut off', withImages, async () => {
  const { all, exitCode } = await runTest(
    'bullmq-sentinel --nodes 2 --time-limit 20 --rate 20 --concurrency 4 --seed 1 --runs 6 ' +
      '-o cancels=0 -t isolate-leader-then-heal:for=10,times=1',
  )
  expect(exitCode, all).toBe(1)
})
