/** The crash states that the faults list for a recorded run, tried one by one on a small store. */

import { cpSync, existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import loseUnsynced from '../../../nemesis/disk/lose-unsynced.ts'
import crashAtCall from '../../../nemesis/process/syscall/crash.ts'
import errorAtCall from '../../../nemesis/process/syscall/error.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { withTempFolder } from '../../base/temp-folder.ts'
import type { Job } from '../../executor/job.ts'
import { DEFAULT_CHECK_LIMITS } from '../../judge/limits.ts'
import { createJobRunner } from '../../testing/built.ts'
import { locatePython } from '../../testing/toolchains.ts'

const runner = await createJobRunner()
afterAll(() => runner.close())

/** A run reads the sources in the project of its program, so these are not in the repository. */
const programs = mkdtempSync(join(tmpdir(), 'schism-stores-'))
for (const name of ['paged-kv.py', 'durable-kv.py'])
  cpSync(join(import.meta.dirname, 'testing', name), join(programs, name))

/** A mode is the argument of paged-kv.py, or another script with its argument. */
const toProgram = (mode: string): string =>
  `${locatePython()} -S '${programs}'/${mode.includes('.py') ? mode : `paged-kv.py ${mode}`}`
const topology = { members: [{ name: 'n0', role: 'node', serves: true }], hasPrimaries: false }
const UNTIL_S = 3
const calls = [
  { at: 0.1, thread: 0, f: 'write', key: 0, value: 1 },
  { at: 0.3, thread: 0, f: 'write', key: 0, value: 2 },
  { at: UNTIL_S, thread: 1, f: 'read', key: 0, value: null },
]

const run = (mode: string, episodes: PlannedEpisode[], job: Partial<Job> = {}) =>
  withTempFolder(async (store) => {
    const spec = {
      system: mode.includes('.py') ? mode.split(' ')[0]! : 'paged-kv.py',
      ...({ backend: 'virtual-time', workload: 'lin-kv' } as const),
      userSystem: { program: toProgram(mode), workload: 'lin-kv' },
      options: {},
      seed: 1,
      nodes: 1,
      concurrency: 2,
      timeLimitS: 5,
      operationTimeoutMs: 500,
      ...({
        faults: [],
        assertions: 'on',
        lenientFaults: false,
        placement: 'spread',
        rate: 1,
      } as const),
      schedule: { episodes, calls },
    }
    const context = { store, limits: DEFAULT_CHECK_LIMITS, signal: new AbortController().signal }
    const { verdict, recording, folder } = await runner.run(
      { spec, keep: 'unless-valid', kind: 'branch', ...job },
      context,
    )
    if (folder === undefined) throw new Error(JSON.stringify(verdict))
    const file = join(folder, 'history.jsonl')
    const history = existsSync(file) ? readFileSync(file, 'utf8') : undefined
    return { outcome: verdict.outcome, recording, history }
  })

/** Adds each of the likeliest crash states to the episodes in turn. */
const tryAll = async (mode: string, before: PlannedEpisode[] = []) => {
  const { recording } = await run(mode, before)
  const recorded = { ...recording!, topology, fromS: before.at(-1)?.at ?? 0, untilS: UNTIL_S }
  const faults = { 'syscall:crash': crashAtCall, 'lose-unsynced': loseUnsynced }
  const results = []
  for (const [fault, { listPoints }] of Object.entries(faults))
    for (const { at, for: length, plan, rank } of listPoints!(recorded)) {
      if (rank > 0) continue
      const episodes = [...before, { at, for: length, fault, plan }]
      results.push({ episodes, ...(await run(mode, episodes)) })
    }
  return results
}

const listFailures = (results: Awaited<ReturnType<typeof tryAll>>) =>
  results.filter(({ outcome }) => outcome !== 'valid')

test.each(['correct', 'sqlite'])('a store that syncs enough survives these states: %s', async (mode) => {
  const results = await tryAll(mode)
  expect(results.length).toBeGreaterThan(3)
  expect(listFailures(results)).toEqual([])
})

test('one state exposes a header that overtakes its page, and replays without a recording', async () => {
  const [failure, ...others] = listFailures(await tryAll('one-sync'))
  expect(others).toEqual([])
  expect(failure!.outcome).toBe('violation')
  expect(failure!.history).toContain(
    'the power failed during sync 1 of n0 (store); n0 lost page 2 of store (#1), and kept page 0 of store (#2)',
  )
  expect((await run('one-sync', failure!.episodes, { kind: 'test' })).history).toBe(failure!.history)
})

test('a write that no sync follows is lost after its answer', async () => {
  const failures = listFailures(await tryAll('no-sync'))
  expect(failures.map(({ episodes }) => episodes[0]!.fault)).toContain('lose-unsynced')
  expect(failures.map(({ outcome }) => outcome)).not.toContain('unknown')
})

test.each([
  ['syscall:crash', { targets: 'all', call: 'sync-end', nth: 1, losesUnsynced: true, keeps: {} }],
  ['lose-unsynced', { targets: 'all', keeps: {} }],
])('a second power failure hits the recovery after %s', async (fault, plan) => {
  const first = [{ at: 0.29, for: 0.2, fault, plan }]
  expect((await run('in-place', first)).outcome).toBe('valid')
  const outcomes = (await tryAll('in-place', first)).map(({ outcome }) => outcome)
  expect(new Set(outcomes)).toEqual(new Set(['valid', 'violation']))
})

test.each([
  ['durable-kv.py', []],
  ['durable-kv.py careless', ['write']],
  ['durable-kv.py hopeful', ['fsync']],
])('one failed call breaks only a store that ignores it: %s', async (mode, harmful) => {
  const { recording } = await run(mode, [])
  const points = errorAtCall.listPoints!({ ...recording!, topology, fromS: 0.2, untilS: UNTIL_S })
  const results = []
  for (const { at, for: length, plan } of points)
    results.push({
      plan,
      ...(await run(mode, [{ at, for: length, fault: 'syscall:error', plan }])),
    })
  expect(results.map(({ plan, outcome }) => [plan.call, outcome])).toEqual(
    ['write', 'fsync'].map((call) => [call, (harmful as string[]).includes(call) ? 'violation' : 'valid']),
  )
})

test('a state whose sync never comes has no effect', async () => {
  const plan = { targets: 'all', call: 'sync-end', nth: 99, losesUnsynced: true, keeps: {} }
  const { history } = await run('correct', [{ at: 0.2, for: 0.2, fault: 'syscall:crash', plan }])
  expect(history).toContain('had no effect')
})

test('a recorded run has the same history as one without disks', async () => {
  const recorded = await run('sqlite', [], { keep: 'always' })
  const plain = await run('sqlite', [], { keep: 'always', kind: 'test' })
  expect(recorded.history).toContain('"ok"')
  expect(recorded.history).toBe(plain.history)
})
