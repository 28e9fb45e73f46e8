/**
 * A violation in a history from another tool may depend on our assumptions: the initial state, the meaning of a failed
 * operation, or the model, if the operations fit two. This file tells the user when it does.
 */
import { combineValidity, type Limits, type Verdict } from '../../checkers/core/checker.ts'
import { FAIL, type History } from '../../checkers/core/history/history.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../results/contracts/unjudged.ts'
import { OptionError } from './choose.ts'
import { weakerModels } from './infer-model.ts'
import { inferInitialValue } from './initial-value.ts'
import type { CheckerChoice, JudgeInput } from './input.ts'
import type { FollowUp } from './limits.ts'
import { noteIndefiniteFailure, noteMismatchedTypes } from './recording-mistakes.ts'
import { selectCheckers } from './select.ts'

/** Checks the history again with other settings. */
const checkAgain = async (
  input: JudgeInput,
  choice: CheckerChoice,
  history: History,
  run: FollowUp,
  proofs: Pick<Limits, 'isProofUnread'> = { isProofUnread: true },
): Promise<readonly Verdict[]> => {
  const checkers = Object.values(await selectCheckers({ ...input, choice }))
  return run((limits) => checkers.map((check) => check(history, { ...limits, ...proofs })))
}

/**
 * Makes a violation unknown if the user did not choose the model (`asked`), and the history satisfies a weaker model
 * with the same operations. This decides the verdict, so `run` must not have a budget.
 */
export const doubtModel = async (
  asked: CheckerChoice | undefined,
  input: JudgeInput,
  history: History,
  verdict: VerdictRecord,
  run: FollowUp,
): Promise<VerdictRecord> => {
  const other = verdict.valid === false ? findWeakerModel(asked, input.choice) : undefined
  if (other === undefined || combineVerdicts(await checkAgain(input, other, history, run)) === false) return verdict
  const message =
    `the operations fit two models: --model ${input.choice!.model} finds a violation ` +
    `(${verdict.anomalies[0]?.summary}), ${describeChoice(other)} finds none`
  return { ...makeUnjudgedVerdict(verdict.input, { code: 'ambiguous-model', message }), notes: verdict.notes }
}

/** Adds notes on the assumptions behind a violation. A note is left out if its check exceeds the budget. */
export const noteAssumptions = async (
  input: JudgeInput,
  history: History,
  verdict: VerdictRecord,
  followUp: FollowUp,
): Promise<VerdictRecord> => {
  const { choice } = input
  if (verdict.valid !== false || choice?.model === undefined) return verdict
  const judgedBy: JudgedBy = async (other) => combineVerdicts(await checkAgain(input, other, history, followUp))
  const doubts = [
    await doubtOnFailures(choice, history, judgedBy),
    await doubtOnBeginning(choice, history, verdict, (other) => checkAgain(input, other, history, followUp, {})),
    noteIndefiniteFailure(history),
    noteMismatchedTypes(history),
  ].filter((doubt) => doubt !== undefined)
  return { ...verdict, notes: [...verdict.notes, ...doubts] }
}

/**
 * Returns a weaker model with the same operations as the inferred model. Undefined if there is none, or if the user
 * chose the model.
 */
export const findWeakerModel = (
  asked: CheckerChoice | undefined,
  choice: CheckerChoice | undefined,
): CheckerChoice | undefined =>
  asked?.model === undefined && choice?.model !== undefined && !asked?.consistency?.some(isAboutDelivery)
    ? weakerModels[choice.model]
    : undefined

/** Such a promise already chooses the weaker model, and may add rules to it. */
const isAboutDelivery = (promise: string): boolean =>
  ['eventual', 'exactly-once', 'at-least-once', 'best-effort'].includes(promise)

/** Formats a choice as command-line options. */
const describeChoice = ({ model, options = {} }: CheckerChoice): string =>
  [`--model ${model}`, ...Object.entries(options).map((pair) => `--option ${pair.join('=')}`)].join(' ')

/** A vacuous check (one with too few operations to judge) counts as passed here, because it found no violation. */
const combineVerdicts = (verdicts: readonly Verdict[]): Verdict['valid'] =>
  combineValidity(verdicts.map((one) => (one.valid === 'unknown' && one.code === 'vacuous' ? true : one.valid)))

type JudgedBy = (choice: CheckerChoice) => Promise<Verdict['valid']>

const doubtOnFailures = async (
  choice: CheckerChoice,
  history: History,
  judgedBy: JudgedBy,
): Promise<string | undefined> => {
  if (choice.model !== 'cas-register' || choice.failedCas !== undefined) return undefined
  if (!hasSilentFailures(history)) return undefined
  if ((await judgedBy({ ...choice, failedCas: 'drop' })) !== true) return undefined
  return (
    'the violation assumes that a compare-and-set which failed without an error observed a different value; ' +
    'if it may have failed for another reason, use --failed-cas drop'
  )
}

/** Suggests an initial value only if the reported proof is then gone. The model may already begin with that value. */
const doubtOnBeginning = async (
  choice: CheckerChoice,
  history: History,
  { anomalies: [reported] }: VerdictRecord,
  checkWith: (choice: CheckerChoice) => Promise<readonly Verdict[]>,
): Promise<string | undefined> => {
  const value = choice.initial === undefined ? inferInitialValue(history) : undefined
  if (value === undefined) return undefined
  try {
    const verdicts = await checkWith({ ...choice, initial: { value } })
    const valid = combineVerdicts(verdicts)
    const remaining = verdicts.flatMap((one) => (one.valid === false ? one.anomalies : []))
    if (valid === 'unknown' || remaining.some(({ ops }) => ops.join() === reported?.ops.join())) return undefined
    const text = JSON.stringify(value)
    return (
      `reads returned ${text} before any write of it; if that was the initial value, use ` +
      `--initial ${/^[\w.-]+$/.test(text) ? text : `'${text}'`}${valid === true ? ', which finds no violation' : ''}`
    )
  } catch (error) {
    // This model's initial state cannot be set.
    if (error instanceof OptionError) return undefined
    throw error
  }
}

/** Whether a compare-and-set failed without an error and without the value that it observed. */
const hasSilentFailures = (history: History): boolean => {
  const { f, type, value } = history.columns
  const cas = history.fs.indexOf('cas')
  for (let position = 0; position < history.length; position++)
    if (
      f[position] === cas &&
      type[position] === FAIL &&
      history.error(position) === undefined &&
      value.listLength(position) < 3
    )
      return true
  return false
}
