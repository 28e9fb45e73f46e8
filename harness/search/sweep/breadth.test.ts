/** Level 0 in whole hunts of the made-up worker. */
import { expect, test } from 'vitest'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { Job } from '../../executor/job.ts'
import type { Hunt } from '../hunt/draw.ts'
import { Knowledge } from '../hunt/knowledge.ts'
import { createChooser } from '../hunt/strategies.ts'
import { Coverage } from '../loop/coverage.ts'
import { runHunt } from '../loop/hunt.ts'
import { CALL, type Code, hunt, openWorker, target, withPlans } from '../testing/worker.ts'
import { SweepQueue } from './agenda.ts'
import { addBreadth } from './breadth.ts'

const play = async (given: Partial<Hunt>, code: Partial<Code> = {}, maxRuns = 6) => {
  const worker = openWorker({ requests: ['WRITE'], ...code })
  const runs: RunRecord[] = []
  const run = async (job: Job) => {
    runs.push(job.spec as RunRecord)
    const result = await worker.executor.run(job, worker.signal)
    const activity = { ...result.activity!, together: {}, situations: [] }
    return { ...result, activity, verdict: { ...result.verdict, notes: [] } }
  }
  const chooser = createChooser({ ...hunt, ...given }, { nextSeed: 1 }, target.catalog, { level: 0 })
  const limits = { backend: hunt.backend, level: 0, budgetMs: Infinity, maxRuns } as const
  const executor = { ...worker.executor, run }
  const result = await runHunt({ ...worker, ...limits, executor, chooser, coverage: new Coverage() })
  const episodes = runs.flatMap(({ schedule }) => (schedule.calls ? schedule.episodes : []))
  return { ...result, runs, faults: episodes.map(({ fault, plan }) => `${fault} ${Object.values(plan!)}`) }
}

const LEVEL_ZERO = ['partition link,postgres,worker,one', 'kill w1,w2', 'kill p1']

test('right after its sample, a hunt cuts each used link and kills each service, while calls go on', async () => {
  const { runs, faults, coverage } = await play({})
  expect(faults.slice(0, LEVEL_ZERO.length)).toEqual(LEVEL_ZERO)
  for (const { schedule } of runs.slice(1, 1 + LEVEL_ZERO.length)) {
    const { at = 0, for: length } = schedule.episodes[0]!
    expect(schedule.calls!.some((call) => at < call.at && call.at < at + length)).toBe(true)
  }
  expect(coverage.search.least!.breadth).toMatchObject({ level: 0, isComplete: true, done: LEVEL_ZERO.length })
})

test.each([
  [{ withoutFaults: ['kill'] }, 'partition'],
  [{ faults: ['kill'] }, 'kill'],
])('with %j, level 0 has only the fault %s', async (given, fault) => {
  const { faults } = await play(given)
  expect(faults.filter((one) => /^(kill|partition)/.test(one))).toEqual(
    LEVEL_ZERO.filter((one) => one.startsWith(fault)),
  )
})

test('in a visit, each fault meets the last step that uses its link or service, and no step follows', async () => {
  const catalog = withPlans(target.catalog, { visit: { name: 'atomic', steps: ['start'], ignore: [], allow: [] } })
  const calls = [1, 2, 3].map((at) => ({ ...CALL, at, endS: at + 0.01, outcome: 'ok' as const }))
  const toRequest = (from: string, at: number) =>
    ({ type: 'request', number: at, from, to: 'p1', words: 'W', at }) as const
  const events = [toRequest('w1', 1.001), toRequest('w1', 2.001), toRequest('clients', 3.001)]
  const agenda = new SweepQueue()
  const sample = (await play({}, {}, 1)).runs[0]!
  addBreadth({ sample, recording: { calls, events }, knowledge: new Knowledge(hunt, catalog), agenda, nth: 0 })
  const cases = agenda.list().map(({ goal, start }) => {
    const { calls: steps = [], episodes } = start().run.schedule
    const leadS = steps.at(-1)!.at - episodes[0]!.at!
    return `${goal.place} ${goal.way}: step ${steps.length}, ${Math.round(1000 * leadS)} ms`
  })
  expect(cases).toEqual([
    'worker → postgres cut during a step: step 2, 10 ms',
    'worker killed during a step: step 2, -5 ms',
    'postgres killed during a step: step 3, -5 ms',
  ])
})

test('a hunt that ends within level 0 does not pass', async () => {
  const { summary } = await play({ faults: ['partition', 'kill'] }, {}, 2)
  expect(summary.reasons[0]).toMatchObject({ code: 'search-incomplete', message: expect.stringMatching(/^level 0/) })
})

test('a cut without a verdict keeps a hunt from passing', async () => {
  const doubt = ({ schedule }: RunRecord) =>
    !!schedule.calls && schedule.episodes[0]?.fault === 'partition' && 'vacuous'
  const { summary } = await play({ faults: ['partition', 'kill'] }, { doubt })
  expect(summary.reasons[0]?.message).toMatch(/^level 0 has 1 case without a verdict/)
})

test('a bug that needs only a cut link is found in the second run', async () => {
  const { violation, coverage } = await play({}, { repeats: { 'partition undefined': 'WRITE' } })
  expect([violation?.run.faults, coverage.runs.length]).toEqual([['partition'], 2])
})
