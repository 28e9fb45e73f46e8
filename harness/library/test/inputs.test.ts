/**
 * Plans that the search and the minimizer make from a run must blame no correct application, whatever IDs it returns.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Call } from '../../../checkers/core/history/history.ts'
import { FAILED_ASSERTION } from '../../../checkers/data-types/invariants/calls.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { type PlannedCall, toPlannedCall } from '../../../results/contracts/schedule.ts'
import { runStore } from '../../../workloads/testing/whole-run.ts'
import { Refused } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import { RunRecorder } from '../../executor/run-recorder.ts'
import { Progress } from '../../run/progress.ts'
import { exactStrategy } from '../../search/minimize/exact-passes.ts'
import { type CandidateRunner, Minimizer } from '../../search/minimize/minimizer.ts'
import { withCalls } from '../../search/minimize/reductions.ts'
import type { Violation } from '../../search/minimize/violation.ts'
import { SampledRun } from '../../search/sweep/call-sets.ts'
import { toSchedule, toScript } from '../../search/sweep/script.ts'
import { defineTest, type InputContext, idempotent } from './index.ts'
import { catalog, failIfCalled } from './testing/application.ts'

type Item = { readonly id: number | string; readonly text: string }

/** The ways in which tests choose one of the earlier results. */
const choosers = {
  pick: (items, { random }) => random.pick(items),
  int: (items, { random }) => items[random.int(1, items.length) - 1]!,
  float: (items, { random }) => items[Math.floor(random.float() * items.length)]!,
  shuffle: (items, { random }) => random.shuffle(items)[0]!,
  fork: (items, { random }) => random.fork('item').pick(items),
  id: (items, { id }) => items[id % items.length]!,
  last: (items) => items.at(-1)!,
} satisfies Record<string, (items: readonly Item[], context: InputContext) => Item>

interface Shape {
  /** Action n + 1 takes an item from action `from % (n + 1)`. Action 0 needs none. */
  readonly steps: readonly { readonly from: number; readonly way: keyof typeof choosers }[]
  readonly hasSerialIds: boolean
  readonly isRetried: boolean
}

const defineChain = ({ steps, isRetried }: Shape) => {
  const dependent = steps.map(({ from, way }, nth) => {
    const input = (context: InputContext) => {
      const items = context.calls.flatMap(({ action, result }) =>
        action === `step${from % (nth + 1)}` && result ? [result as Item] : [],
      )
      if (items.length === 0 && way !== 'pick') return null
      const { id, text } = choosers[way](items, context)
      return { path: `/items/${id}`, expected: text, text: `text ${context.id}` }
    }
    return [`step${nth + 1}`, { input, run: failIfCalled }]
  })
  const step0 = { input: ({ id }: InputContext) => ({ text: `text ${id}` }), run: failIfCalled }
  return defineTest({
    compose: 'compose.yaml',
    actions: { step0, ...Object.fromEntries(dependent) },
    invariants: isRetried ? { 'a retry gets its item': idempotent('step0') } : {},
  })
}

/**
 * Runs the test against a correct store. The action's assertion fails if it names an item that the store has not made
 * so.
 */
const play = async (shape: Shape, seed: number, calls?: readonly PlannedCall[]) => {
  const items = new Map<string, Item>()
  const chance = random(seed)
  const act = ({ value }: Call) => {
    if (value === null) throw new Refused('nothing to choose')
    const { path, expected, text } = value as Record<string, string>
    if (path && items.get(path)?.text !== expected) return { [FAILED_ASSERTION]: `no ${path}` }
    const known = [...items.values()].find((item) => item.text === text)
    if (known) return shape.isRetried ? known : { [FAILED_ASSERTION]: `${text} came twice` }
    const item = { id: shape.hasSerialIds ? items.size + 1 : `x${chance.float()}`, text: text! }
    items.set(`/items/${item.id}`, item)
    return item
  }
  const recorder = new RunRecorder(10)
  const schedule = calls && { schedule: { episodes: [], calls: [...calls] }, timeLimitS: 5 }
  const verdict = await runStore({
    catalog,
    workload: defineChain(shape),
    promise: 'invariants' as never,
    time: 'virtual',
    request: { seed, timeLimitS: 1, rate: 30, concurrency: 10, ...schedule },
    open: () => async (call) => act(call),
    onEvent: recorder.follow(new Progress('quiet')).handleEvent,
  })
  return { verdict, calls: recorder.finish().calls }
}

const toPlan = (calls: readonly PlannedCall[]) => calls.map((call) => toPlannedCall(call, call.at))

const MINIMIZER_RUNS = 4

/** Runs the minimizer as if a random call had failed, and as if a third of its candidates showed that again. */
const minimize = async (
  sample: readonly PlannedCall[],
  seed: number,
  check: (calls: readonly PlannedCall[]) => Promise<void>,
): Promise<void> => {
  const chance = random(seed).fork('minimizer')
  const toViolation = (run: RunRecord) => {
    const calls = run.schedule.calls!.map((call, index) => ({ ...call, index }))
    const anomaly = { ops: [chance.pick(calls).index] }
    return { run, calls, anomaly, executed: { executed: [] } } as unknown as Violation
  }
  let runs = 0
  const candidates: CandidateRunner = {
    isPossible: () => true,
    execute: async (all, isEnough, onResult) => {
      // A pass without any candidate must end, too.
      runs += 0.01
      for (const run of all) {
        runs++
        await check(run.schedule.calls!)
        onResult(run, chance.int(1, 3) === 1 && toViolation(run))
        if (isEnough()) return
      }
    },
  }
  const first = withCalls({ seed, schedule: { episodes: [] } } as unknown as RunRecord, sample)
  const options = { system: {} as never, candidates, now: () => runs, until: MINIMIZER_RUNS }
  await new Minimizer(toViolation(first), exactStrategy, options).run()
  expect(runs).toBeGreaterThanOrEqual(1)
}

const shapes = fc.record({
  steps: fc.array(
    fc.record({
      from: fc.nat(2),
      way: fc.constantFrom(...(Object.keys(choosers) as (keyof typeof choosers)[])),
    }),
    { minLength: 1, maxLength: 3 },
  ),
  hasSerialIds: fc.boolean(),
  isRetried: fc.boolean(),
})

test('no run of the search or the minimizer, and no other order of a run, blames a correct store', async () => {
  const property = fc.property(shapes, fc.nat(1000), async (shape, seed) => {
    const sample = await play(shape, seed)
    const searched = new SampledRun(sample.calls, []).chooseSets().map((set) => {
      const script = toScript(set)
      const rivals = set.rivals.map(({ call }) => toPlannedCall(call, script.fromS))
      const calls = [...script.calls, ...rivals].toSorted((a, b) => a.at - b.at)
      return toSchedule({ ...script, calls }, script.fromS + 0.1).schedule.calls!
    })
    const chance = random(seed)
    const mixed = sample.calls.map(({ at }) => toPlannedCall(chance.pick(sample.calls), at))
    const check = async (calls: readonly PlannedCall[]): Promise<void> => {
      const { verdict } = await play(shape, seed + 1, toPlan(calls))
      expect([verdict.anomalies, verdict.outcome === 'error']).toEqual([[], false])
    }
    for (const calls of [...searched, mixed]) await check(calls)
    await minimize(sample.calls, seed, check)
  })
  await fc.assert(property, { numRuns: 20 })
})

test('the whole plan of a run makes the same calls', async () => {
  const property = fc.property(shapes, fc.nat(1000), async (shape, seed) => {
    const { calls } = await play(shape, seed)
    expect((await play(shape, seed, toPlan(calls))).calls).toEqual(calls)
  })
  await fc.assert(property, { numRuns: 20 })
})

test('a call picks the result of the same call as before, although other calls are gone and the IDs differ', async () => {
  const shape = {
    steps: [{ from: 0, way: 'pick' }],
    hasSerialIds: false,
    isRetried: false,
  } as const
  const { calls } = await play(shape, 1)
  const listExpected = (some: readonly PlannedCall[]) => some.flatMap(({ value }) => Object(value).expected ?? [])
  const last = calls.findLast(({ f }) => f === 'step1')!
  const [wanted] = listExpected([last])
  const kept = calls.filter(({ f, value }, nth) => f === 'step0' && (Object(value).text === wanted || nth % 3 === 0))
  expect(kept.length).toBeGreaterThan(3)
  const again = await play(shape, 2, toPlan([...kept, last].toSorted((a, b) => a.at - b.at)))
  expect(listExpected(again.calls)).toEqual([wanted])
  expect(again.calls.find(({ f }) => f === 'step1')!.value).not.toEqual(last.value)
})
