/** The continuations of a rare moment, on a small store that compacts its log. */

import { cpSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { RunRecord } from '../../../results/run.ts'
import { backends } from '../../backends/index.ts'
import { withTempFolder } from '../../base/temp-folder.ts'
import { makeSearchJob, type RunResult } from '../../executor/executor.ts'
import { DEFAULT_CHECK_LIMITS } from '../../judge/limits.ts'
import { planRun } from '../../run/plan.ts'
import { loadSystem } from '../../targets/resolve.ts'
import { createJobRunner } from '../../testing/built.ts'
import { locatePython } from '../../testing/toolchains.ts'
import { findAbilities } from './abilities.ts'
import { createGuidedChooser } from './choosers.ts'
import { withContinuations } from './continuations.ts'
import type { Hunt } from './draw.ts'

const runner = await createJobRunner()
afterAll(() => runner.close())

/** A run reads the sources in the project of its program, so this one is not in the repository. */
const script = join(mkdtempSync(join(tmpdir(), 'schism-store-')), 'compacting-kv.py')
cpSync(join(import.meta.dirname, 'testing/compacting-kv.py'), script)

const { signal } = new AbortController()
const execute = (run: RunRecord): Promise<RunResult> =>
  withTempFolder((store) =>
    runner.run({ ...makeSearchJob(run), isRecorded: true }, { store, limits: DEFAULT_CHECK_LIMITS, signal }),
  )

/** Shows a hunt one run without faults, again and again, until it has continued a moment of that run. */
const continueMoment = async (mode: string) => {
  const program = `${locatePython()} -S '${script}' ${mode}`
  const userSystem = { program, workload: 'lin-kv' }
  const target = await loadSystem({ system: 'compacting-kv.py', userSystem })
  const { spec, catalog } = target
  const building = { progress: () => {}, signal }
  const abilities = await findAbilities(target, backends['virtual-time'], undefined, building)
  const hunt: Hunt = { ...spec, backend: 'virtual-time', options: {}, timeLimitS: 5, abilities }
  const guided = createGuidedChooser(hunt, { nextSeed: 1 }, catalog)
  const parent = planRun({ ...guided.next(), rate: 50, schedule: { episodes: [] } }, catalog)
  const first = await execute(parent)
  const chooser = withContinuations({ ...guided, next: () => parent }, hunt, catalog)
  const results: RunResult[] = []
  for (let turn = 0; turn < 30; turn++) {
    const run = chooser.next()
    if (run === parent && results.length > 0) break
    expect(chooser.isSystematic!(run)).toBe(run !== parent)
    if (run !== parent) results.push(await execute(run))
    await chooser.learn(run, results.at(-1) ?? first)
  }
  return { first, results, covered: chooser.measureSweep!() }
}

test('continuations repeat a run up to its snapshot, and a correct store survives them all', async () => {
  const { first, results, covered } = await continueMoment('')
  const snapshot = first.recording!.events.find((event) => event.type === 'sync' && event.file === 'snapshot.tmp')!
  const listEarlyCalls = ({ recording }: RunResult) => recording!.calls.filter(({ endS }) => endS < snapshot.at - 0.03)
  expect(listEarlyCalls(first).length).toBeGreaterThan(60)
  expect(results).toHaveLength(7)
  for (const result of results) {
    expect(listEarlyCalls(result)).toEqual(listEarlyCalls(first))
    expect(result.verdict).toMatchObject({ outcome: 'valid', anomalies: [] })
  }
  const tried = { 'with a restart afterwards': 1, 'with a fault just there': 1, 'with a round': 1 }
  expect(covered).toEqual([{ unit: 'rare moment', places: 1, tried, left: 0 }])
})

test('a continuation finds that a store empties its log before its snapshot is safe', async () => {
  const { first, results } = await continueMoment('broken')
  expect(first.verdict.outcome).toBe('valid')
  expect(results.map(({ verdict }) => verdict.outcome)).toContain('violation')
})
