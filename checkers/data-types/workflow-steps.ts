/**
 * Checks durable execution: a workflow runs to its end, and the engine replays a finished step from its record. Each
 * key is one workflow. Every run of a step returns a unique number, and notes the results that the workflow held at
 * that moment. A step may run several times before the engine has recorded a result; afterwards everybody must see that
 * one result.
 *
 * - `changed-result`: two later steps, or a later step and the output, saw different results of one step.
 * - `invented-result`: a step or the output saw a result that no earlier run of that step returned, or none at all.
 * - `ran-again`: a step ran although a later step had already seen its result. A worker that was replaced without
 *   noticing may do this, so the rule applies only to runs whose `since` is later than that sighting.
 * - `woke-early`: a step after a timer ran, or the workflow completed, before the timer can have been due.
 * - `failed`: the workflow ended with an error, although its code lets none escape.
 * - `changed-outcome`: the workflow had ended, and a later read found it in another state.
 * - `lost`, `phantom`: as in job-output.ts.
 * - `unfinished`: a workflow still runs a grace period after its start, the last fault and the last progress of any
 *   workflow.
 *
 * O(reads × runs × steps).
 */

import type { Checker, CheckerPlugin } from '../core/checker.ts'
import { type History, type Key, NONE, OK } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { workflowRules } from '../rules/work.ts'
import { defineOptions } from '../shared/checker-options.ts'
import { hasClockFault } from '../shared/clock-shift.ts'
import { checkWorkLifecycle, graceOption } from '../shared/lifetime.ts'
import { defineRuleChecker, GRACE_MS, type KeyOperation, type RuleContext } from '../shared/rules.ts'

/**
 * - `step`: one step. `retry`: a step that throws in its first run. `parallel`: two steps at once. `sleep`: a timer of
 *   `TIMER_MS`.
 * - `child`: a child workflow with one step. `queued`: the same through the engine's queue, so any worker may run it.
 */
export const stageKinds = ['step', 'retry', 'parallel', 'sleep', 'child', 'queued'] as const
export type StageKind = (typeof stageKinds)[number]

/** The length of the durable timer in a `sleep` stage. */
export const TIMER_MS = 200

/** Engines measure a timer on a wall clock, and round it. The history has a monotonic clock. */
const CLOCK_ERROR_MS = 10

/** The names of a stage's steps, such as `2` or `2a`. */
const listStepNames = (kind: StageKind, nth: number): readonly string[] => {
  if (kind === 'sleep') return []
  return kind === 'parallel' ? [`${nth}a`, `${nth}b`] : [`${nth}`]
}

/** Step name → the result that the engine gave to the workflow. */
export type StepResults = Readonly<Record<string, number | null>>

export interface StepRun {
  readonly step: string
  /** The run's position in the order of all runs. The run returns this number as its result. */
  readonly seq: number
  /** The worker process. */
  readonly by: string
  /** The engine asked its records about this step after this position. */
  readonly since: number
  readonly saw: StepResults
}

const states = ['unknown', 'running', 'completed', 'failed'] as const

export interface WorkflowOutcome {
  readonly state: (typeof states)[number]
  /** What a completed workflow returned: the results of all its steps. */
  readonly output?: StepResults
  readonly error?: string
}

export interface WorkflowStatus extends WorkflowOutcome {
  /** All runs of steps so far, oldest first. The worker lists them after it has asked the engine. */
  readonly runs: readonly StepRun[]
  /**
   * For a completed workflow: a position in the order of all runs, which the worker took after the engine had answered.
   */
  readonly completedBy?: number
}

export type WorkflowCall =
  /** Starts the workflow whose ID is the key, unless it exists. All starts of a key have the same stages. */
  | {
      readonly f: 'start'
      readonly key?: Key
      readonly value: { readonly stages: readonly StageKind[] }
    }
  | { readonly f: 'read'; readonly key?: Key; readonly value: WorkflowStatus | null }

type Workflow = RuleContext<WorkflowCall>
type Read = KeyOperation<WorkflowStatus>

const isRun = (run: StepRun | null): boolean =>
  typeof run?.step === 'string' && [run.seq, run.since].every(Number.isInteger) && run.saw instanceof Object
const isStatus = ({ state, runs, completedBy = 0 }: WorkflowStatus): boolean =>
  states.includes(state) && Number.isInteger(completedBy) && Array.isArray(runs) && runs.every(isRun)
const hasEnded = ({ state }: WorkflowStatus): boolean => state === 'completed' || state === 'failed'
const hasStages = ({ stages }: { readonly stages: readonly StageKind[] }): boolean =>
  Array.isArray(stages) && stages.every((kind) => stageKinds.includes(kind))

/** A result of a step, as a later step or the output saw it. The `seq` of the output is `completedBy`, or infinite. */
interface Sighting {
  readonly step: string
  readonly result: unknown
  readonly seq: number
  readonly observer: string
  readonly read: Read
}

const describeRun = ({ step, by, seq }: StepRun): string => `run ${seq} of step ${step} on ${by}`

const listSightings = (read: Read, steps: readonly string[]): readonly Sighting[] => {
  const { runs, state, output, completedBy = Infinity } = read.value
  const inRuns = runs.flatMap((run) =>
    Object.entries(run.saw).map(([step, result]) => ({
      step,
      result,
      seq: run.seq,
      observer: describeRun(run),
      read,
    })),
  )
  if (state !== 'completed') return inRuns
  return [
    ...inRuns,
    ...steps.map((step) => ({
      step,
      result: output?.[step] ?? null,
      seq: completedBy,
      observer: 'the output',
      read,
    })),
  ]
}

const checkResults = ({ reads, updates, report, meter, count }: Workflow): void => {
  const steps = updates[0]?.value.stages.flatMap(listStepNames) ?? []
  const firstSightings = new Map<string, Sighting>()
  for (const read of reads) {
    const runs = new Map(read.value.runs.map((run) => [run.seq, run]))
    for (const sighting of listSightings(read, steps)) {
      meter.step()
      count('sightings', 1)
      const { step, result, seq, observer } = sighting
      const saw = `${observer} saw ${JSON.stringify(result)} as the result of step ${step}`
      const source = runs.get(result as number)
      if (source?.step !== step || source.seq >= seq)
        report('invented-result', `${saw}, which no earlier run of that step returned`, ...updates, read)
      const first = firstSightings.get(step) ?? sighting
      if (seq <= first.seq) firstSightings.set(step, sighting)
      if (first.result !== result)
        report(
          'changed-result',
          `${saw}, but ${first.observer} saw ${JSON.stringify(first.result)}`,
          ...updates,
          first.read,
          read,
        )
    }
    for (const run of runs.values()) {
      const first = firstSightings.get(run.step)
      if (first !== undefined && first.seq < run.since)
        report(
          'ran-again',
          `${describeRun(run)} began after ${first.observer} had seen the step's result`,
          ...updates,
          first.read,
          read,
        )
    }
  }
}

const checkOutcome = ({ reads, updates, report, name, precedes, count }: Workflow): void => {
  const ended = reads.filter(({ value }) => hasEnded(value))
  count('ended', ended.length > 0)
  count('readsAfterEnd', Math.max(0, ended.length - 1))
  for (const end of ended) {
    const { state, error } = end.value
    if (state === 'failed')
      report(
        'failed',
        `the workflow's code lets no error escape, but ${name(end)} found it failed: ${error}`,
        ...updates,
        end,
      )
    const later = reads.find(
      (read) => read.value.state !== state && read.value.state !== 'unknown' && precedes(end, read),
    )
    if (later !== undefined)
      report(
        'changed-outcome',
        `${name(end)} found the workflow ${state}, and ${name(later)} ${later.value.state}`,
        ...updates,
        end,
        later,
      )
  }
}

/** No timer starts before the workflow does, so the end of a read limits how many timers can have been due. */
const checkTimers = (workflow: Workflow, { columns: { time } }: History): void => {
  const { reads, updates, report, name, count } = workflow
  const first = updates.find(({ outcome }) => outcome !== 'fail')
  if (first === undefined) return
  const { stages } = first.value
  for (const read of reads) {
    const elapsedMs = (time[read.end]! - time[first.start]!) / 1e6
    const due = Math.max(0, Math.floor((elapsedMs + CLOCK_ERROR_MS) / TIMER_MS))
    const timer = stages.flatMap((kind, nth) => (kind === 'sleep' ? [nth] : []))[due]
    if (timer === undefined || read.value.state === 'unknown') continue
    // Only a step just before the timer shows that the engine has come this far.
    const before = stages.slice(0, timer).flatMap(listStepNames).at(-1)
    count(
      'readsDuringTimer',
      read.value.runs.some(({ step }) => step === before),
    )
    const run = read.value.runs.find(({ step }) => Number.parseInt(step, 10) > timer)
    if (run === undefined && read.value.state !== 'completed') continue
    const found = run === undefined ? 'the workflow completed' : describeRun(run)
    const summary =
      `${name(read)} found ${found} within ${Math.ceil(elapsedMs)} ms of the start, ` +
      `although timers of ${(due + 1) * TIMER_MS} ms come before that`
    report('woke-early', summary, first, read)
  }
}

/** Counts the steps that have run, and the workflow's end. An engine that only repeats a step makes no progress. */
export const countProgress = (status: WorkflowStatus | null | undefined): number =>
  status && isStatus(status) ? new Set(status.runs.map(({ step }) => step)).size + Number(hasEnded(status)) : 0

/**
 * Finds the last read that showed progress of any workflow. An engine that works off a backlog is not stuck.
 * @returns the position of the read's completion, and whether any step ran
 */
const findProgress = (history: History) => {
  const { type, f, key, value } = history.columns
  const countByKey = new Map<number, number>()
  const found = { end: NONE, hasRuns: false }
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== OK || history.fs[f[position]!] !== 'read') continue
    const status = value.at(position) as WorkflowStatus
    const count = countProgress(status)
    if (count <= (countByKey.get(key[position]!) ?? 0)) continue
    countByKey.set(key[position]!, count)
    found.end = position
    found.hasRuns ||= status.runs.length > 0
  }
  return found
}

/** @returns the reason for an unknown verdict */
const judgeWorkflow = (workflow: Workflow, graceMs: number, progress: number): string | undefined => {
  const { reads, updates, isOverdue } = workflow
  checkResults(workflow)
  checkOutcome(workflow)
  const isStuck: Workflow['isOverdue'] = ({ end }, read, ms) => isOverdue({ end: Math.max(end, progress) }, read, ms)
  const reason = checkWorkLifecycle({ ...workflow, isOverdue: isStuck }, 'workflow', graceMs)
  // A fault may lose a workflow that has completed, and a start that timed out may have created one.
  const hasFinalRead = reads.some((read) => isOverdue({ end: NONE }, read, 0))
  const mayExist = updates.some(({ outcome }) => outcome !== 'fail')
  return reason ?? (mayExist && !hasFinalRead ? 'no read succeeded after the last fault' : undefined)
}

const shapes = {
  start: [`{stages: […]} with ${stageKinds.join(', ')}`, hasStages],
  read: ['{state, runs: [{step, seq, by, since, saw}, …]}', isStatus],
} as const

export const createWorkflowStepsChecker = (graceMs: number): Checker =>
  withRules(workflowRules, (history, limits) => {
    const trustsClocks = history.timed && !hasClockFault(history)
    const { end, hasRuns } = findProgress(history)
    const check = defineRuleChecker<WorkflowCall>('workflow-steps', shapes, (workflow) => {
      if (trustsClocks) checkTimers(workflow, history)
      return judgeWorkflow(workflow, graceMs, end)
    })
    const verdict = check(history, limits)
    if (verdict.valid !== true || hasRuns) return verdict
    return { ...verdict, valid: 'unknown', code: 'vacuous', reason: 'no step ran' }
  })

export default {
  summary: 'every workflow completes, and each step keeps the one result that the engine recorded',
  check: createWorkflowStepsChecker(GRACE_MS),
  configurable: defineOptions(graceOption, (given) => createWorkflowStepsChecker(given.settle)),
} satisfies CheckerPlugin
