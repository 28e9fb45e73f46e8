/**
 * Runs each workflow engine and lock library without faults, and repeats the discoveries whose plans show them every time.
 * @module-tag nightly
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const root = join(import.meta.dirname, '../..')
const store = mkdtempSync(join(tmpdir(), 'schism-workers-'))
afterAll(() => rmSync(store, { recursive: true, force: true }))

/** The first run on a machine has to build the images. */
const options = { timeout: 900_000 }

const expectSuccess = async (words: string): Promise<void> => {
  const argv = ['bin/schism.mjs', 'test', ...words.split(' '), '--store', store]
  const { all, exitCode } = await execa('node', argv, { cwd: root, all: true, reject: false })
  expect(exitCode, all).toBe(0)
}

test.each([
  'dbos --nodes 2 --rate 20',
  'openworkflow --nodes 2 --rate 20',
  'redis-semaphore --concurrency 3 -o renewal=on -o hold-ms=2500',
  'node-redlock --concurrency 3 -o renewal=on -o hold-ms=2500',
  'proper-lockfile --concurrency 3 -o hold-ms=2500',
])('%s is valid without faults', options, (words) => expectSuccess(`${words} --time-limit 8`))

test.each([
  ['redis-semaphore', 'redis-semaphore-one-server-down'],
  ['node-redlock', 'redlock-signal-never-aborts'],
])('%s has two holders under the plan %s', options, (system, name) =>
  expectSuccess(
    `${system} -o renewal=on --nodes 2 --concurrency 2 --time-limit 9 --plan docs/discoveries/${name}.json --expect violation:two-holders`,
  ),
)

test.each([
  ['dbos', 'dbos-dequeued-workflow-never-runs', 20_000],
  ['openworkflow', 'openworkflow-parent-never-wakes', 40_000],
  ['openworkflow', 'postgres-js-query-never-settles', 20_000],
])(
  '%s leaves a workflow unfinished on virtual time under the plan %s',
  options,
  (system, name, graceMs) =>
    expectSuccess(
      `${system} --cluster lockstep --nodes 1 --concurrency 1 --time-limit 11 -o grace-ms=${graceMs} --seed 1 ` +
        `--plan docs/discoveries/${name}.json --expect violation:unfinished`,
    ),
)

test('proper-lockfile has two holders after a late release', options, () =>
  expectSuccess(
    'proper-lockfile --concurrency 3 --time-limit 8 --plan docs/discoveries/proper-lockfile-late-release.json ' +
      '--expect violation:two-holders',
  ),
)
