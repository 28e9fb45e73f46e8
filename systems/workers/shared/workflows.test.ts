/**
 * Runs the workflow body on a small engine in memory that crashes at random, and judges what it recorded. The engine is
 * the oracle: it knows whether it broke its promise.
 */
import { expect, test } from 'vitest'
import { unlimited } from '../../../checkers/core/checker.ts'
import { type EventInput, History } from '../../../checkers/core/history/history.ts'
import {
  createWorkflowStepsChecker,
  type StageKind,
  type StepResults,
  type WorkflowOutcome,
} from '../../../checkers/data-types/workflow-steps.ts'
import { listAnomalyTypes } from '../../../checkers/testing/verdicts.ts'
import type { Effect, Json, Key } from '../../../harness/index.ts'
import { createWorkflowBody, type DurableOperations, type Step, serveWorkflows } from './workflows.ts'

/** What the engine does with the first step when it replays it after a crash. */
type Replay = 'correct' | 'runs again' | 'runs again and keeps the record' | 'answers another record'

const createJournal = () => {
  const all: (Effect & { readonly key: Key })[] = []
  return {
    record: (key: Key, type: string, value: Json = null) =>
      all.push({ key, type, value, seq: all.length + 1, ms: 0, by: 'w1.1' }),
    effects: (key: Key) => all.filter((effect) => effect.key === key),
  }
}

/** Returns a worker's answer to a read of a completed workflow. */
const readStatus = (journal: ReturnType<typeof createJournal>, output: StepResults) => {
  const outcome: WorkflowOutcome = { state: 'completed', output }
  const worker = serveWorkflows(journal, { start: async () => {}, read: async () => outcome })
  return worker.invoke({ f: 'read', key: 0, value: null }, { client: 1, signal: new AbortController().signal })
}

/**
 * Runs one workflow. The engine crashes after each run of a step whose number is in `crashes`, before it records the
 * result.
 */
const play = async (stages: readonly StageKind[], crashes: readonly number[], replay: Replay) => {
  const journal = createJournal()
  const runStages = createWorkflowBody(journal)
  const records = new Map<string, number>()
  let runs = 0
  const runStep = async ({ name, run }: Step): Promise<number> => {
    const recorded = records.get(name)
    if (recorded !== undefined && (name !== '0' || replay === 'correct')) return recorded
    if (recorded !== undefined && replay === 'answers another record') return records.get('1')!
    const result = await run()
    if (recorded !== undefined) return replay === 'runs again' ? result : recorded
    if (crashes.includes(++runs)) throw new Error('crash')
    records.set(name, result)
    return result
  }
  const operations: DurableOperations = {
    asksBeforeEachStep: true,
    runSteps: async (steps) => {
      const results = steps.map(runStep)
      await Promise.allSettled(results)
      return Promise.all(results)
    },
    sleep: async () => {},
    runChild: (_, input) => runStages(input, operations),
  }
  let output: StepResults | undefined
  while (output === undefined) output = await runStages({ key: 0, stages }, operations).catch(() => undefined)
  return readStatus(journal, output)
}

const judge = (stages: readonly StageKind[], ...reads: readonly unknown[]): string => {
  const calls = [{ f: 'start', value: { stages } }, ...reads.map((value) => ({ f: 'read', value }))]
  const events = calls.flatMap((call) => (['invoke', 'ok'] as const).map((type) => ({ ...call, type, process: 0 })))
  const history = History.from(events.map((event, nth): EventInput => ({ ...event, time: nth * 1e9 })))
  const verdict = createWorkflowStepsChecker(2000)(history, unlimited)
  return verdict.valid === false ? listAnomalyTypes(verdict).toSorted().join() : String(verdict.valid)
}

const stages: readonly StageKind[] = ['step', 'child', 'sleep', 'parallel', 'retry', 'queued']

test('a correct engine passes, wherever it crashes', async () => {
  const subsets = Array.from({ length: 256 }, (_, bits) =>
    [1, 2, 3, 4, 5, 6, 7, 8].filter((nth) => (bits >> (nth - 1)) & 1),
  )
  const reads = await Promise.all(subsets.map((crashes) => play(stages, crashes, 'correct')))
  expect(new Set(reads.map((read) => judge(stages, read)))).toEqual(new Set(['true']))
})

test('a long workflow passes, and a late change in it is found', async () => {
  const long = Array.from({ length: 40 }, (): StageKind => 'step')
  const [correct, broken] = await Promise.all([play(long, [7, 39], 'correct'), play(long, [39], 'runs again')])
  expect([judge(long, correct), judge(long, broken)]).toEqual(['true', 'changed-result,ran-again'])
})

test.each<[Replay, string]>([
  ['runs again', 'changed-result,ran-again'],
  ['runs again and keeps the record', 'ran-again'],
  ['answers another record', 'changed-result,invented-result'],
])('an engine that %s is caught after a crash, and only then', async (replay, types) => {
  const steps: readonly StageKind[] = ['step', 'step', 'step']
  expect(judge(steps, await play(steps, [], replay))).toBe('true')
  expect(judge(steps, await play(steps, [3], replay))).toBe(types)
})

test('a workflow must end, and stay completed', async () => {
  const [running, unknown] = ['running', 'unknown'].map((state) => ({ state, runs: [] }))
  const completed = await play(['step'], [], 'correct')
  expect(judge(['step'], running, completed)).toBe('true')
  expect(judge(['step'], running)).toBe('unknown')
  expect(judge(['step'], running, running)).toBe('unfinished')
  expect(judge(['step'], unknown)).toBe('lost')
  expect(judge(['step'], completed, running, completed)).toBe('changed-outcome')
  expect(judge(['step'], { state: 'failed', error: 'read ECONNRESET', runs: [] })).toBe('failed')
  expect(judge(['step', 'step'], completed)).toBe('invented-result')
  expect(judge(['step'], { state: 'completed', runs: [null] })).toBe('unknown')
})

test('a last step that runs again after the workflow has completed is caught', async () => {
  const journal = createJournal()
  const runStages = createWorkflowBody(journal)
  const execute = () =>
    runStages(
      { key: 0, stages: ['step'] },
      {
        asksBeforeEachStep: true,
        runSteps: (steps) => Promise.all(steps.map(({ run }) => run())),
        sleep: async () => {},
        runChild: async () => ({}),
      },
    )
  const output = await execute()
  const first = await readStatus(journal, output)
  await execute()
  expect(judge(['step'], first, await readStatus(journal, output))).toBe('ran-again')
})
