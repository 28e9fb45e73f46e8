/**
 * Checks inputs on a worker thread, to limit their time and memory. Also creates the report, because the history is
 * already in memory here.
 */

import type { MessagePort } from 'node:worker_threads'
import type { Checker } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../results/contracts/unjudged.ts'
import { classifyError } from '../base/classify-error.ts'
import { messageOf } from '../base/errors.ts'
import type { Activity } from './activity.ts'
import { doubtModel, findWeakerModel, noteAssumptions } from './assumptions.ts'
import { compareWithStored, type RecheckResult } from './check-again.ts'
import { OptionError } from './choose.ts'
import { explainViolation } from './explanation.ts'
import { describeInference } from './infer-model.ts'
import { findRun, findStoredVerdict, type JudgeInput, loadHistory, type ReportMode } from './input.ts'
import {
  type CheckLimits,
  type Confine,
  createFollowUp,
  type FollowUp,
  findFollowUpSteps,
  startLimits,
} from './limits.ts'
import { describeDefaults } from './no-real-time.ts'
import { judgeHistory, withNotes, withReasons } from './record.ts'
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
  readonly steps: Pick<MessagePort, 'postMessage'>
  /** Whether to send the step `headline`. */
  readonly withHeadline?: boolean
}

export type JudgeStep =
  | { readonly kind: 'begun' }
  /** The history is loaded; the checkers' time limit starts now. */
  | { readonly kind: 'loaded' }
  /** The verdict to use if the worker is terminated later. The time limit keeps running. */
  | { readonly kind: 'violation'; readonly verdict: VerdictRecord }
  /** The first lines of the report of a violation, as soon as nothing can change them. */
  | { readonly kind: 'headline'; readonly text: string }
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

const judgeTask = async (task: JudgeTask, confine: Confine): Promise<JudgeResult> => {
  const { input, reportMode } = task
  const say = (step: JudgeStep): void => task.steps.postMessage(step)
  say({ kind: 'begun' })
  const { history, notes } = await loadHistory(input)
  if (input.isGrowing) return judgeGrowing(task, history, say)
  const { verdict, replaces } = input.verdict
    ? { verdict: input.verdict, replaces: !input.wasStopped || (await findStoredVerdict(input)) === undefined }
    : await runCheckers(task, history, notes, say, confine)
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
  confine: Confine,
): Promise<RecheckResult> => {
  const input = await withModel(task.input, history)
  const checkers = await addRunCheckers(input, await selectCheckers(input))
  const stored = await findStoredVerdict(input)
  say({ kind: 'loaded' })
  const limits = startLimits(task.limits)
  const notes = [
    ...readNotes,
    ...(history.hasRealTime ? noteOnGuess(task.input, input) : [describeDefaults(input.choice!)]),
  ]
  const keep = (soFar: VerdictRecord): void => {
    if (findWeakerModel(task.input.choice, input.choice) === undefined)
      say({ kind: 'violation', verdict: withReasons(withNotes(soFar, notes), input.reasons ?? []) })
  }
  const found = confine(() => judgeHistory(input.path, history, checkers, limits, keep))
  const fresh = withNotes(found, notes)
  const { verdict: plain, replaces } = stored
    ? compareWithStored(fresh, stored)
    : { verdict: withReasons(fresh, input.reasons ?? []), replaces: true }
  const inFull = createFollowUp(limits, Number.POSITIVE_INFINITY, confine)
  const certain = await doubtModel(task.input.choice, input, history, plain, inFull)
  if (task.withHeadline) await sayHeadline(task.input, certain, say)
  const steps = findFollowUpSteps(limits.countSteps(), history.length)
  const showsNotes = !input.isHeadlineOnly || input.withHtml
  const followUp = createFollowUp(limits, steps, confine)
  const noted = showsNotes ? await noteAssumptions(input, history, certain, followUp) : certain
  const verdict = task.input.show === undefined ? noted : await withWitness(task.input, history, noted, inFull)
  say({ kind: 'verdict', verdict })
  const explained = await withExplanation(task, verdict, checkers, history, { steps, confine })
  if (explained !== verdict) say({ kind: 'verdict', verdict: explained })
  return { verdict: explained, replaces }
}

/** The headline of a run waits for the explanation, because it compares the promise with the levels that hold. */
const sayHeadline = async (
  { path, choice }: JudgeInput,
  verdict: VerdictRecord,
  say: (step: JudgeStep) => void,
): Promise<void> => {
  if (verdict.outcome !== 'violation' || (choice === undefined && (await findRun(path)) !== undefined)) return
  // The verdict that is printed must also be the one that remains if the worker is terminated.
  say({ kind: 'violation', verdict })
  say({ kind: 'headline', text: (await import('./report.ts')).reportHeadline(verdict).text })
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
  run: FollowUp,
): Promise<VerdictRecord> => {
  const { findWitness } = await import('../../checkers/strong-consistency/linearizable/witness.ts')
  const model = await selectModel(input, history)
  const suspect = verdict.anomalies[0]?.ops.at(-1)
  return { ...verdict, witness: run((limits) => findWitness(history, model, limits, suspect)) }
}

/** Time limit for explanations in reports; ms. */
const EXPLANATION_MS = 10_000
/** A page draws the explanation and is kept, so it is worth this many budgets of a line on the console. */
const PAGE_BUDGETS = 10

/** A page always shows the explanation. The files of a run keep it, even if the console shows only the headline. */
const needsExplanation = async ({ withHtml, choice, isHeadlineOnly, path }: JudgeInput): Promise<boolean> =>
  withHtml || (choice === undefined && (!isHeadlineOnly || (await findRun(path)) !== undefined))

const withExplanation = async (
  { input, limits, reportMode }: JudgeTask,
  verdict: VerdictRecord,
  checkers: Readonly<Record<string, Checker>>,
  history: History,
  { steps, confine }: { readonly steps: number; readonly confine: Confine },
): Promise<VerdictRecord> => {
  if (verdict.valid !== false || !(await needsExplanation(input))) return verdict
  const timeoutMs = Math.min(EXPLANATION_MS, limits.timeoutMs)
  const hasPage = input.withHtml || (await findRun(input.path)) !== undefined
  // The console names the levels that are broken, and shows none of their proofs.
  const proofs = hasPage || reportMode === 'verdict' ? {} : ({ isProofUnread: true } as const)
  const running = { ...startLimits({ ...limits, timeoutMs }), ...proofs }
  try {
    return await explainViolation(verdict, checkers, history, running, hasPage ? PAGE_BUDGETS * steps : steps, confine)
  } catch (error) {
    // A bug in the explanation must not discard the verdict.
    const note = `the violation could not be explained further: ${messageOf(error)}`
    return withNotes(verdict, [note])
  }
}

/** Runs one task. @throws on a bug */
export default async (task: JudgeTask, confine: Confine = (work) => work()): Promise<JudgeAnswer> => {
  try {
    return await judgeTask(task, confine)
  } catch (error) {
    if (error instanceof OptionError) return { wrongOption: error.message }
    // Errors of the file system, such as a missing file, mean that the input cannot be read.
    const found = classifyError(error, 'syscall' in fieldsOf(error) ? 'usage' : 'bug')
    if (found.code === 'bug') throw error
    const reason: Reason = found.code === 'usage' ? { ...found, code: 'malformed-input' } : found
    return { verdict: makeUnjudgedVerdict(task.input.path, reason) }
  }
}
