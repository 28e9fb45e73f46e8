import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { makeSearchJob } from '../../executor/job.ts'
import { builtIn, type PlannedFault } from '../../run/schedule/built-in.ts'
import { generateVariants } from '../guard/variants.ts'
import { drawRun } from '../hunt/draw.ts'
import { CALL, describeFaults, hunt, openWorker, target } from '../testing/worker.ts'
import { isMinimal } from './exact-passes.ts'
import { listAimedRuns } from './one-place.ts'
import type { Violation } from './violation.ts'

const { catalog } = target
const { executor, signal } = openWorker({ requests: ['CHARGE'] })
const record = async (run: RunRecord) => (await executor.run(makeSearchJob(run), signal)).recording

const toViolation = (run: RunRecord, targets: readonly string[] = [], ops = [0]): Violation => {
  const calls = run.schedule.calls!.map((call, index) => ({ ...call, index }))
  return { run, calls, anomaly: { ops }, executed: { executed: [{ targets }] } } as unknown as Violation
}

const plan = (fault: PlannedFault): RunRecord => ({
  ...drawRun(hunt, 1, catalog),
  schedule: { start: 'idle', calls: [CALL], episodes: [{ at: 0, for: 6, ...fault }] },
})

const CUT = plan(builtIn.cut('postgres', 'worker'))
const aim = async (run: RunRecord, targets?: readonly string[], mayPlace = (_: string) => true) =>
  (await listAimedRuns(toViolation(run, targets), { catalog, mayPlace, record }))!

test('a cut becomes a fault at a request of its link, and a kill becomes one at a request of its service', async () => {
  expect((await aim(CUT)).map(describeFaults)[0]).toBe('request:lose-answer CHARGE')
  expect((await aim(plan(builtIn.kill(['w1'])), ['w1'])).map(describeFaults)).toContain('request:kill CHARGE')
})

test('no fault is aimed at another link or service, or against the choice of the user', async () => {
  expect(await aim(plan(builtIn.cut('w1', 'w2')))).toEqual([])
  expect(await aim(plan(builtIn.kill(['p1'])), ['p1'])).toEqual([])
  expect(await aim(CUT, [], (fault) => fault === 'partition')).toEqual([])
})

test('a run is minimal if its one fault acts at one place, and its proof has all its calls', async () => {
  const aimed = (await aim(CUT))[0]!
  const twice = { ...aimed, schedule: { ...aimed.schedule, calls: [CALL, { ...CALL, at: 0.2 }] } }
  const all = [toViolation(aimed), toViolation(twice, [], [0, 1]), toViolation(twice), toViolation(CUT)]
  expect(all.map((one) => isMinimal(one, catalog.faults))).toEqual([true, true, false, false])
})

test('the variants of a fault at a request keep their seed, and so their snapshot, and differ in their times', async () => {
  const list = (run: RunRecord) => [...generateVariants(run, catalog).take(12)]
  const aimed = list((await aim(CUT))[0]!)
  expect(new Set(aimed.map(({ seed }) => seed))).toEqual(new Set([1]))
  expect(new Set(aimed.map(({ schedule }) => schedule.episodes[0]!.at)).size).toBe(12)
  expect(new Set(list(CUT).map(({ seed }) => seed)).size).toBe(12)
})
