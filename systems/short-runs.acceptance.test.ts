/** Whole runs, mostly of libraries in worker nodes, which have no conformance test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { isSelected } from './testing/selection.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-short-runs-'))
afterAll(() => rmSync(cwd, { recursive: true, force: true }))
const bin = join(import.meta.dirname, '../bin/schism.mjs')

const runTest = (words: string) =>
  execa('node', [bin, 'test', ...words.split(' '), '--seed', '1'], {
    cwd,
    all: true,
    reject: false,
    env: { NO_COLOR: '1' },
  })

/** Cancellations could meet bugs of pg-boss and of BullMQ on PostgreSQL (discoveries/). */
const JOBS = '--nodes 1 --rate 20 --concurrency 2 -o cancels=0'
const LOCKS = '--concurrency 3 -o hold-ms=2500'

const quietRuns = Object.entries({
  bullmq: JOBS,
  'bullmq-postgres': JOBS,
  'bullmq-sentinel': JOBS,
  dbos: '--nodes 2 --rate 20',
  garage: '-w objects --rate 30',
  'graphile-worker': JOBS,
  'node-redlock': `${LOCKS} -o renewal=on`,
  openworkflow: '--nodes 2 --rate 20',
  'pg-boss': JOBS,
  'proper-lockfile': LOCKS,
  'redis-semaphore': `${LOCKS} -o renewal=on`,
}).filter(([system]) => isSelected(system))

test.each(quietRuns)('%s is valid without faults', async (system, words) => {
  const { exitCode, all } = await runTest(`${system} ${words} --time-limit 8`)
  expect(exitCode, all).toBe(0)
})

if (isSelected('pg-boss-replicated'))
  test('pg-boss-replicated keeps its promise through a failover', async () => {
    const episodes = [{ at: 3, for: 22, fault: 'kill', plan: { targets: 'primary' } }]
    writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
    const { all, exitCode } = await runTest(
      'pg-boss-replicated --nodes 2 --time-limit 30 --rate 10 --concurrency 2 -o cancels=0 --plan plan.json',
    )
    expect(exitCode, all).toBe(0)
    expect(new Set(all.match(/leader: p\d/g)).size, all).toBeGreaterThan(1)
  })

if (isSelected('bullmq-sentinel'))
  test('bullmq-sentinel breaks a promise if its primary is cut off', async () => {
    const { all, exitCode } = await runTest(
      'bullmq-sentinel --nodes 2 --time-limit 20 --rate 20 --concurrency 4 --runs 6 ' +
        '-o cancels=0 -t isolate-leader-then-heal:for=10,times=1',
    )
    expect(exitCode, all).toBe(1)
  })
