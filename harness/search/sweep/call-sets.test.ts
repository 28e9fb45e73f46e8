import { expect, test } from 'vitest'
import type { CallChoices, Json } from '../../../checkers/shared/fault-events.ts'
import { toPlannedCall } from '../../../results/contracts/schedule.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { RunRecorder } from '../../executor/run-recorder.ts'
import type { RecordedOperation } from '../../plugin/recording.ts'
import { supportedWorkloads } from '../../run/choose-workload.ts'
import { planRun } from '../../run/plan.ts'
import { Progress } from '../../run/progress.ts'
import { runInMemory } from '../../run/simulate.ts'
import { drawRun } from '../hunt/draw.ts'
import { listVisitSets } from '../policy/visit.ts'
import { type CallSet, SampledRun } from './call-sets.ts'
import { withFollowers } from './orders.ts'
import { type NamedFaultPoint, toSchedule, toScript } from './script.ts'

type Row = readonly [f: string, value: Json, result?: Json, key?: number]

const toCalls = (rows: readonly Row[]): readonly RecordedOperation[] =>
  rows.map(([f, value, result = null, key], at) => ({
    at,
    endS: at + 0.01,
    thread: at,
    f,
    ...(key !== undefined && { key }),
    value,
    outcome: 'ok',
    result,
  }))

const choose = (rows: readonly Row[]) => new SampledRun(toCalls(rows), ['get']).chooseSets()
const find = (sets: readonly CallSet[], at: number) => sets.find(({ call }) => call.at === at)!
const times = (calls: readonly RecordedOperation[]) => calls.map(({ at }) => at)

test('each action comes alone first, and calls that add nothing are left out', () => {
  const sets = choose([
    ['add', { job: 1, throws: false }],
    ['get', null],
    ['add', { job: 2, throws: false }],
    ['add', { job: 3, throws: true }],
  ])
  expect(sets.map(({ call, before, rank }) => [call.at, before.length, rank])).toEqual([
    [0, 0, 0],
    [1, 0, 0],
    [3, 0, 0.1],
  ])
})

test('a call is prepared, raced and looked at by calls that touch the same thing', () => {
  const sets = choose([
    ['get', { product: 2 }],
    ['set', { product: 1, price: 10 }],
    ['set', { product: 2, price: 11 }],
    ['get', { product: 1 }],
    ['set', { product: 2, price: 12 }],
    ['set', { product: 1, price: 13 }],
  ])
  const { before, rivals, after } = find(sets, 3)
  expect([times(before), times(rivals.map(({ call }) => call)), times(after)]).toEqual([[1], [5], [3]])
})

test('a call with a key gets all earlier writes of that key, and no others', () => {
  const sets = choose([
    ['get', null, null, 0],
    ['add', 1, null, 0],
    ['add', 1, null, 1],
    ['add', 2, null, 0],
    ['cancel', 2, null, 0],
    ['add', 3, null, 1],
  ])
  expect(times(find(sets, 4).before)).toEqual([1, 3])
})

test('a call that the sample retries comes first, and only that is retried', () => {
  const sets = choose([
    ['order', 1],
    ['pay', { amount: 5 }],
    ['order', 2],
    ['order', 2],
  ])
  expect([times(find(sets, 2).after), times(find(sets, 1).after)]).toEqual([[3], []])
})

test('a call is prepared by the calls that its input came from, and by theirs', () => {
  const calls = toCalls([
    ['create', 'a'],
    ['create', 'b'],
    ['get', null],
    ['create', 'c'],
    ['cancel', 7],
  ])
  const origins: readonly Omit<CallChoices, 'id'>[] = [{}, {}, { after: 1 }, {}, { random: [[0, 3]] }]
  const sample = calls.map((call, at) => ({ ...call, choices: { id: at + 1, ...origins[at] } }))
  expect(times(find(new SampledRun(sample, ['get']).chooseSets(), 4).before)).toEqual([0, 2])
})

const catalog = await loadCatalog()
const simulated = [...catalog.systems].filter(([, { program }]) => program !== undefined)
/** One correct system for each workload. */
const workloads = new Map(
  simulated.flatMap(([system, declared]) =>
    supportedWorkloads(declared, catalog, { options: {} }).map((workload) => [workload, system] as const),
  ),
)

test.each([...workloads])('the small runs of %s raise no false alarm for %s', async (workload, system) => {
  // Idle nodes only send heartbeats, so the smallest cluster will do.
  const nodes = catalog.systems.get(system)!.sizes.allowed.find((size) => size > 1) ?? 1
  const hunt = {
    system,
    workload,
    nodes,
    backend: 'sim',
    timeLimitS: 3,
    rate: 40,
    concurrency: 3,
    // Each small run reads every object at its end, and needs only one of each type.
    options: workload === 'crdt' ? { objects: '1' } : {},
  } as const
  const sample = planRun({ ...drawRun(hunt, 1, catalog), timeLimitS: 3, schedule: { episodes: [] } }, catalog)
  const recorder = new RunRecorder(sample.concurrency)
  const follower = recorder.follow(new Progress('quiet'))
  for (const event of (await runInMemory(sample, catalog)).history) follower.handleEvent(event)
  const sets = new SampledRun(recorder.finish().calls, catalog.workloads.get(workload)!.safe).chooseSets()
  expect(sets).not.toEqual([])
  for (const set of sets) {
    const script = toScript(set)
    // A rival may also overtake the call, when that is held at its first request.
    const orders = set.rivals.flatMap(({ call }) =>
      [-0.005, 0.015].map((offset) => [toPlannedCall(call, script.fromS + offset)]),
    )
    for (const rival of [[], ...orders]) {
      const calls = [...script.calls, ...rival].toSorted((a, b) => a.at - b.at)
      const run = planRun({ ...sample, ...toSchedule({ ...script, calls }, script.fromS + 0.1) }, catalog)
      const { verdict } = await runInMemory(run, catalog)
      expect([verdict.anomalies, verdict.outcome === 'error'], JSON.stringify(run.schedule)).toEqual([[], false])
    }
  }
})

test('a step that needs a result races with the work that follows the answer, and not with the call', () => {
  const [order, cancel, review] = toCalls([
    ['order', null],
    ['cancel', null],
    ['review', null],
  ])
  const calls = [order!, { ...cancel!, uses: ['order'] }, { ...review!, uses: ['cancel'] }]
  const listRivals = (at: number) =>
    withFollowers(listVisitSets(calls)[0]!, { at } as NamedFaultPoint, { calls, events: [] }).rivals.map(
      ({ call }) => call.f,
    )
  expect(listRivals(0.005)).toEqual(['order'])
  expect(listRivals(0.02)).toEqual(['order', 'cancel'])
})
