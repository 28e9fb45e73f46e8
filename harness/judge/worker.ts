/**
 * Checks inputs on a worker thread, to limit their time and memory. Also creates the report, because the history is
 * already in memory here.
 */

import type { MessagePort } from 'node:worker_threads'
import type { Checker, Limits } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../results/contracts/unjudged.ts'
import { classifyError } from '../base/classify-error.ts'
import { messageOf } from '../base/errors.ts'
import type { Activity } from './activity.ts'
import { findWeakerModel, noteAssumptions } from './assumptions.ts'
import { compareWithStored, type RecheckResult } from './check-again.ts'
import { OptionError } from './choose.ts'
import { explainViolation } from './explanation.ts'
import { describeInference } from './infer-model.ts'
import { findRun, findStoredVerdict, type JudgeInput, loadHistory, type ReportMode } from './input.ts'
import { type CheckLimits, startLimits } from './limits.ts'
import { describeDefaults } from './no-real-time.ts'
import { findLogNotes } from './node-logs.ts'
import { judgeHistory, withExcuses, withNotes, withReasons } from './record.ts'
import type { ReportText } from './report.ts'
import { selectCheckers, selectModel, withModel } from './select.ts'

export interface JudgeTask {
  readonly input: JudgeInput
  readonly limits: CheckLimits
  readonly reportMode: ReportMode
  /**
   * The port on which the worker reports its progress. The pool uses it to start the time limit, and to keep the
   * verdict if reporting fails.
   */
  readonly steps: MessagePort
}

export type JudgeStep =
  | { readonly kind: 'begun' }
  /** The history is loaded; the checkers' time limit starts now. */
  | { readonly kind: 'loaded' }
  /** The verdict to use if the worker is terminated later. The time limit keeps running. */
  | { readonly kind: 'violation'; readonly verdict: VerdictRecord }
  | { readonly kind: 'verdict'; readonly verdict: VerdictRecord }

export interface JudgeResult {
  readonly verdict: VerdictRecord
  /** Absent if no report was requested, or if the limits did not suffice for it. */
  readonly report?: ReportText
  readonly activity?: Activity
  /** With `withHtml`: the report page, or why it could not be made. */
  readonly page?: { readonly html: string } | { readonly failure: string }
  /** Set if a growing history has its end marker. */
  readonly hasEnded?: true
}

/** The worker's reply: a result, or the message of an `OptionError`. */
export type JudgeAnswer = JudgeResult | { readonly wrongOption: string }

const judgeTask = async (task: JudgeTask): Promise<JudgeResult> => {
  const { input, reportMode } = task
  const say = (step: JudgeStep): void => task.steps.postMessage(step)
  say({ kind: 'begun' })
  const { history, notes } = await loadHistory(input)
  if (input.isGrowing) return judgeGrowing(task, history, say)
  const { verdict, replaces } = input.verdict
    ? { verdict: input.verdict, replaces: !input.wasStopped || (await findStoredVerdict(input)) === undefined }
    : await runCheckers(task, history, notes, say)
  const drawn = input.withHtml && { page: await drawPage(input, verdict, history) }
  if (reportMode === 'verdict') return { verdict, ...drawn }
  const { reportVerdict } = await import('./report.ts')
  const isStored = replaces && !input.isReadOnly
  return { ...(await reportVerdict(input, verdict, history, { reportMode, isStored })), ...drawn }
}

const drawPage = async ({ path, choice }: JudgeInput, verdict: VerdictRecord, history: History) => {
  try {
    const { renderPage } = await import('./report.ts')
    // A run's own promise does not describe a verdict under another model.
    const found = choice === undefined ? await findRun(path) : undefined
    return { html: await renderPage({ folder: path, run: undefined, ...found, verdict }, history) }
  } catch (error) {
    return { failure: messageOf(error) }
  }
}

const judgeGrowing = async (
  { input, limits, reportMode }: JudgeTask,
  history: History,
  say: (step: JudgeStep) => void,
): Promise<JudgeResult> => {
  const { judgePrefix } = await import('./growing/prefix.ts')
  const judged = await judgePrefix(input, history, () => {
    say({ kind: 'loaded' })
    return startLimits(limits)
  })
  say({ kind: 'verdict', verdict: judged.verdict })
  if (reportMode === 'verdict' || judged.verdict.valid !== false) return judged
  const { reportVerdict } = await import('./report.ts')
  return reportVerdict(input, judged.verdict, history, { reportMode, isStored: false })
}

const runCheckers = async (
  task: JudgeTask,
  history: History,
  readNotes: readonly string[],
  say: (step: JudgeStep) => void,
): Promise<RecheckResult> => {
  const input = await withModel(task.input, history)
  const checkers = await addRunCheckers(input, await selectCheckers(input))
  const stored = await findStoredVerdict(input)
  say({ kind: 'loaded' })
  const limits = startLimits(task.limits)
  const alarms = await findLogNotes(input, limits)
  const notes = [
    ...readNotes,
    ...(history.hasRealTime ? noteOnGuess(task.input, input) : [describeDefaults(input.choice!)]),
    ...alarms,
  ]
  const keep = (soFar: VerdictRecord): void => {
    if (findWeakerModel(task.input.choice, input.choice) === undefined)
      say({ kind: 'violation', verdict: withReasons(withNotes(soFar, notes), input.reasons ?? []) })
  }
  const judged = withNotes(judgeHistory(input.path, history, checkers, limits, keep), notes)
  const isExcused = judged.valid !== false && alarms.length > 0
  const fresh = withExcuses(judged, isExcused ? [{ name: 'alarming-log-line', count: alarms.length }] : [])
  const { verdict: plain, replaces } = stored
    ? compareWithStored(fresh, stored)
    : { verdict: withReasons(fresh, input.reasons ?? []), replaces: true }
  const doubted = await noteAssumptions(task.input.choice, input, history, plain, limits)
  const verdict = task.input.show === undefined ? doubted : await withWitness(task.input, history, doubted, limits)
  say({ kind: 'verdict', verdict })
  const explained = await withExplanation(task, verdict, checkers, history)
  if (explained !== verdict) say({ kind: 'verdict', verdict: explained })
  return { verdict: explained, replaces }
}

/** Adds the checks that apply to a run under any model: no node crashed, and the run reached its end. */
const addRunCheckers = async (
  { path, choice }: JudgeInput,
  chosen: Readonly<Record<string, Checker>>,
): Promise<Readonly<Record<string, Checker>>> => {
  const found = choice === undefined ? undefined : await findRun(path)
  if (found === undefined) return chosen
  return (await import('./plan-workload.ts')).withRunCheckers(found.run, chosen)
}

/** A note on the inferred model, if any. */
const noteOnGuess = ({ choice: asked }: JudgeInput, { choice }: JudgeInput): readonly string[] =>
  choice?.model === undefined || choice.model === asked?.model ? [] : [describeInference(choice.model)]

const withWitness = async (
  input: JudgeInput,
  history: History,
  verdict: VerdictRecord,
  limits: Limits,
): Promise<VerdictRecord> => {
  const { findWitness } = await import('../../checkers/strong-consistency/linearizable/witness.ts')
  const model = await selectModel(input, history)
  return { ...verdict, witness: findWitness(history, model, limits, verdict.anomalies[0]?.ops.at(-1)) }
}

/** Time limit for explanations in reports; ms. */
const EXPLANATION_MS = 10_000

/** A page always shows the explanation. The files of a run keep it, even if the console shows only the headline. */
const needsExplanation = async ({ withHtml, choice, isHeadlineOnly, path }: JudgeInput): Promise<boolean> =>
  withHtml || (choice === undefined && (!isHeadlineOnly || (await findRun(path)) !== undefined))

const withExplanation = async (
  { input, limits }: JudgeTask,
  verdict: VerdictRecord,
  checkers: Readonly<Record<string, Checker>>,
  history: History,
): Promise<VerdictRecord> => {
  if (verdict.valid !== false || !(await needsExplanation(input))) return verdict
  const timeoutMs = Math.min(EXPLANATION_MS, limits.timeoutMs)
  try {
    return await explainViolation(verdict, checkers, history, startLimits({ ...limits, timeoutMs }))
  } catch (error) {
    // A bug in the explanation must not discard the verdict.
    const note = `the violation could not be explained further: ${messageOf(error)}`
    return withNotes(verdict, [note])
  }
}

/** Runs one task. @throws on a bug */
export default async (task: JudgeTask): Promise<JudgeAnswer> => {
  try {
    return await judgeTask(task)
  } catch (error) {
    if (error instanceof OptionError) return { wrongOption: error.message }
    // Errors of the file system, such as a missing file, mean that the input cannot be read.
    const found = classifyError(error, 'syscall' in fieldsOf(error) ? 'usage' : 'bug')
    if (found.code === 'bug') throw error
    const reason: Reason = found.code === 'usage' ? { ...found, code: 'malformed-input' } : found
    return { verdict: makeUnjudgedVerdict(task.input.path, reason) }
  }
}
