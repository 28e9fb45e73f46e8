/** For tests: engines of batch jobs, sagas and workflows, each with a mutant for each rule. */
import type { AntithesisCall } from '../../../checkers/data-types/antithesis.ts'
import { TIMER_MS, type WorkflowStatus } from '../../../checkers/data-types/workflow-steps.ts'
import {
  type Call,
  DefiniteError,
  type JobCall,
  type SagaCall,
  type StageKind,
  type StepRun,
  type WorkflowCall,
} from '../../../harness/index.ts'
import { type CallHandler, NEVER_WRITTEN_VALUE, type Store, type World } from './store.ts'

interface Work<V> {
  /** The value of the call that started it. */
  readonly request: V
  readonly ageMs: number
  /** The number of reads before this one. */
  readonly reads: number
}

/**
 * Keeps the work that clients start, and breaks the rules that all kinds of work share.
 * @param describe the status of a piece of work, or of one that is unknown or stuck
 */
const serveWork = <C extends Call, V>(
  world: World,
  bug: string | undefined,
  describe: (work: Work<V> | 'unknown' | 'running') => unknown,
): CallHandler<C> => {
  const started = new Map<unknown, { readonly request: V; readonly atMs: number; reads: number }>()
  const serve: CallHandler<C> = ({ f, key, value }) => {
    const known = started.get(key)
    if (f !== 'read') return void started.set(key, known ?? { request: value as V, atMs: world.now(), reads: 0 })
    if (known === undefined || (bug === 'lost' && key === 1)) return describe('unknown')
    if (bug === 'unfinished' && key === 1) return describe('running')
    return describe({
      request: known.request,
      ageMs: world.now() - known.atMs,
      reads: known.reads++,
    })
  }
  return async (call, caller) => {
    if (call.f === 'read' || Number(call.key) % 10 !== 7) return serve(call, caller)
    if (bug === 'phantom') serve(call, caller)
    throw new DefiniteError('busy')
  }
}

export const batchJobs: Store<JobCall> = (world, bug) =>
  serveWork<JobCall, readonly string[]>(world, bug, (work) => {
    if (typeof work === 'string') return { state: work }
    const words = work.request.slice(bug === 'wrong-output' ? 1 : 0).flatMap((split) => split.split(' '))
    return {
      state: 'done',
      output: [...new Set(words)].map((word) => [word, words.filter((one) => one === word).length]),
    }
  })

export const sagas: Store<SagaCall> = (world, bug) =>
  serveWork<SagaCall, { readonly refusedAt: number | null }>(world, bug, (work) => {
    if (typeof work === 'string') return { state: work, steps: [] }
    const { refusedAt } = work.request
    const done = bug === 'duplicated' ? 2 : 1
    if (refusedAt === null && (bug !== 'changed-outcome' || work.reads === 0))
      return {
        state: 'completed',
        steps: [0, 1, 2].map((nth) => [bug === 'incomplete' && nth === 2 ? 0 : done, 0]),
      }
    const step = [done, bug === 'uncompensated' ? 0 : done]
    return {
      state: 'compensated',
      steps: [0, 1, 2].map((nth) => (nth < (refusedAt ?? 3) ? step : [0, 0])),
    }
  })

/** Runs the stages of a workflow as far as its timers allow. Steps take no time. */
const runWorkflow = (stages: readonly StageKind[], ageMs: number, bug: string | undefined): WorkflowStatus => {
  const runs: StepRun[] = []
  const results: Record<string, number> = {}
  const run = (step: string): number =>
    runs.push({ step, seq: runs.length + 1, by: 'w1.1', since: runs.length, saw: { ...results } })
  let dueMs = 0
  for (const [nth, kind] of stages.entries()) {
    if (kind === 'sleep' && bug !== 'woke-early') dueMs += TIMER_MS
    if (dueMs > ageMs) return { state: 'running', runs }
    for (const step of { sleep: [], parallel: [`${nth}a`, `${nth}b`] }[kind as string] ?? [`${nth}`]) {
      if (kind === 'retry') run(step)
      const result = run(step)
      results[step] = bug === 'invented-result' ? NEVER_WRITTEN_VALUE : result
    }
  }
  const [first] = Object.keys(results)
  if (first !== undefined && (bug === 'changed-result' || bug === 'ran-again')) {
    const { [first]: recorded, ...others } = results
    for (const step of Object.keys(results)) delete results[step]
    const again = [run(first), run(first)][1]!
    Object.assign(results, others, { [first]: bug === 'ran-again' ? recorded : again })
  }
  return { state: 'completed', output: results, runs, completedBy: runs.length + 1 }
}

export const workflows: Store<WorkflowCall> = (world, bug) =>
  serveWork<WorkflowCall, { readonly stages: readonly StageKind[] }>(world, bug, (work) => {
    if (typeof work === 'string') return { state: work, runs: [] }
    const status = runWorkflow(work.request.stages, work.ageMs, bug)
    if (status.state === 'running') return status
    if (bug === 'failed') return { state: 'failed', error: 'connection reset', runs: status.runs }
    return bug === 'changed-outcome' && work.reads === 1 ? { state: 'running', runs: status.runs } : status
  })

export const templates: Store<AntithesisCall> = (_, bug) => {
  const commands = ['parallel_driver_write', 'eventually_read'].map((name) => ({
    name,
    node: 'n1',
  }))
  return ({ f }) =>
    f.includes('_')
      ? { exitCode: Number(bug === 'command-failed'), output: '' }
      : { template: 'main', templates: ['main'], commands }
}
