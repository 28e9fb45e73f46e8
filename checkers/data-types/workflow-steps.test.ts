/**
 * Gives the checker one small history for each rule. `systems/workers/shared/workflows.test.ts` compares it with an
 * engine.
 */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { propertyRuns } from '../testing/runs.ts'
import { listAnomalyTypes } from '../testing/verdicts.ts'
import { createWorkflowStepsChecker, type StepRun } from './workflow-steps.ts'

const GRACE_MS = 5000

type Events = readonly EventInput[]

const start = (key: number, type: EventInput['type'] = 'ok', stages = ['step', 'step']): Events =>
  (['invoke', type] as const).map((type) => ({
    process: 10 + key,
    type,
    f: 'start',
    key,
    time: 0,
    value: { stages },
  }))

const read = (key: number, atS: number, value: unknown): Events => [
  { process: 0, type: 'invoke', f: 'read', key, time: atS * 1e9, value: null },
  { process: 0, type: 'ok', f: 'read', key, time: atS * 1e9, value },
]

const fault = (atS: number): Events => [{ process: 'nemesis', type: 'info', f: 'kill', time: atS * 1e9, value: null }]

const run = (step: number, seq: number, saw: StepRun['saw'] = {}, since = 0): StepRun => ({
  step: `${step}`,
  seq,
  by: 'w1.1',
  since,
  saw,
})
const running = (...runs: readonly StepRun[]) => ({ state: 'running', runs })
const completed = {
  state: 'completed',
  runs: [run(0, 1), run(1, 2, { 0: 1 })],
  output: { 0: 1, 1: 2 },
}
const absent = { state: 'unknown', runs: [] }

const judge = (...parts: readonly Events[]): string => {
  const verdict = createWorkflowStepsChecker(GRACE_MS)(History.from(parts.flat()), unlimited)
  return verdict.valid === false ? listAnomalyTypes(verdict).join() : String(verdict.valid)
}

describe('a workflow that still runs after the grace period', () => {
  const judgeBeside = (other: unknown, atS: number) =>
    judge(start(0), start(1), read(1, 1, running(run(0, 1))), read(1, atS, other), read(0, 9, running()))

  test.each([
    ['runs a new step', running(run(0, 1), run(1, 2, { 0: 1 }))],
    ['completes', completed],
  ])('is unfinished only a grace period after another workflow %s', (_, other) => {
    expect(judgeBeside(other, 5)).toBe('unknown')
    expect(judgeBeside(other, 4)).toBe('unfinished')
  })

  test('is not unfinished if another workflow has just ended without a new step', () => {
    const before = read(1, 1, running(...completed.runs))
    expect(judge(start(0), start(1), before, read(1, 8, completed), read(0, 9, running()))).toBe('unknown')
  })

  test('is unfinished if the engine only repeats a step', () => {
    expect(judgeBeside(running(run(0, 1), run(0, 2)), 5)).toBe('unfinished')
  })
})

describe('the verdict is unknown', () => {
  test('if the engine accepted no workflow', () => {
    expect(judge(start(0, 'info'), read(0, 1, absent))).toBe('unknown')
  })

  test('if a start timed out, and no read shows whether the workflow exists', () => {
    const judged = [start(0), read(0, 1, completed)]
    expect(judge(start(1, 'info'), ...judged)).toBe('unknown')
    expect(judge(start(1, 'info'), ...judged, read(1, 1, absent))).toBe('true')
    expect(judge(start(1, 'fail'), ...judged)).toBe('true')
  })

  test('if a completed workflow was not read after the last fault', () => {
    const before = [start(0), read(0, 1, completed), fault(2)]
    expect(judge(...before)).toBe('unknown')
    expect(judge(...before, read(0, 3, completed))).toBe('true')
  })

  test.each([
    null,
    7,
    'completed',
    { ...completed, state: 'done' },
    { ...completed, runs: null },
    { ...completed, completedBy: null },
    { ...completed, runs: [{ ...run(0, 1), step: 0 }] },
    { ...completed, runs: [{ ...run(0, 1), since: null }] },
    { ...completed, runs: [{ ...run(0, 1), saw: null }] },
  ])('if a read returns %j', (value) => {
    expect(judge(start(0), read(0, 1, completed), read(0, 2, value))).toBe('unknown')
  })
})

test('a workflow whose start failed is a phantom', () => {
  expect(judge(start(0, 'fail'), read(0, 1, completed))).toBe('phantom')
})

test('a result is invented if its run came after the step that saw it', () => {
  expect(judge(start(0), read(0, 1, running(run(1, 1, { 0: 2 }), run(0, 2))))).toBe('invented-result')
})

test('a step may run again only in an execution that began before its result was first seen', () => {
  const withRerun = (since: number) => ({
    ...completed,
    runs: [run(0, 1), run(1, 3, { 0: 1 }), run(0, 5, {}, since)],
    output: { 0: 1, 1: 3 },
  })
  expect(judge(start(0), read(0, 1, withRerun(2)))).toBe('true')
  expect(judge(start(0), read(0, 1, withRerun(4)))).toBe('ran-again')
})

test('a completed workflow that disappears is lost, and not also changed', () => {
  expect(judge(start(0), read(0, 1, completed), read(0, 2, absent))).toBe('lost')
})

test.each([
  [0.1, 'woke-early'],
  [0.195, 'true'],
])('a step that has run %s s after the start of a timer of 200 ms gives %s', (atS, expected) => {
  const status = { state: 'completed', runs: [run(1, 1)], output: { 1: 1 } }
  expect(judge(start(0, 'ok', ['sleep', 'step']), read(0, atS, status))).toBe(expected)
})

/**
 * The oracle searches for the engine's hidden records: for each step, the run whose result it recorded, and when.
 * Whoever saw a result saw that one, afterwards. No run asked for the record afterwards.
 */
const hasRecords = (runs: readonly StepRun[], output: StepRun['saw']): boolean => {
  const observers = [...runs, { seq: runs.length + 1, saw: output }]
  const moments = runs.map(({ seq }) => seq + 0.5)
  return ['0', '1'].every((step) => {
    const own = runs.filter((one) => one.step === step)
    return own.some((recorded) =>
      moments.some(
        (at) =>
          recorded.seq < at &&
          observers.every(({ seq, saw }) => !(step in saw) || (saw[step] === recorded.seq && at < seq)) &&
          own.every(({ since }) => since < at + 1),
      ),
    )
  })
}

test('on random journals the checker agrees with a search for the records of a correct engine', async () => {
  const choice = fc.record({ step: fc.nat(1), lag: fc.nat(3), pick: fc.nat(7) })
  await fc.assert(
    fc.property(fc.array(choice, { minLength: 2, maxLength: 6 }), fc.nat(7), fc.nat(7), (choices, first, second) => {
      const steps = [0, ...choices.map(({ step }) => step), 1]
      // Most results are those of the first run of their step, so that many journals are right.
      const pickResult = (step: number, pick: number): number => (pick < 6 ? steps.indexOf(step) : pick - 5) + 1
      const runs = steps.map((step, nth) => {
        const { lag = 0, pick = 0 } = choices[nth - 1] ?? {}
        return run(step, nth + 1, step === 1 ? { 0: pickResult(0, pick) } : {}, Math.max(0, nth - lag))
      })
      const output = { 0: pickResult(0, first), 1: pickResult(1, second) }
      const status = { state: 'completed', runs, output, completedBy: runs.length + 1 }
      expect(judge(start(0), read(0, 1, status)) === 'true').toBe(hasRecords(runs, output))
    }),
    { numRuns: propertyRuns(1000) },
  )
})
