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
import { noteIndefiniteFailure, noteMismatchedTypes } from './recording-mistakes.ts'
import { selectCheckers } from './select.ts'

/**
 * Adds notes on the assumptions behind a violation. If the user did not choose the model (`asked`) and the history
 * satisfies a weaker model with the same operations, the verdict is unknown.
 */
export const noteAssumptions = async (
  asked: CheckerChoice | undefined,
  input: JudgeInput,
  history: History,
  verdict: VerdictRecord,
  limits: Limits,
): Promise<VerdictRecord> => {
  const { choice } = input
  if (verdict.valid !== false || choice?.model === undefined) return verdict
  const checkWith = async (other: CheckerChoice, within = limits): Promise<readonly Verdict[]> =>
    Object.values(await selectCheckers({ ...input, choice: other })).map((check) => check(history, within))
  const judgedBy: JudgedBy = async (other) =>
    combineVerdicts(await checkWith(other, { ...limits, isProofUnread: true }))
  const other = findWeakerModel(asked, choice)
  if (other !== undefined && (await judgedBy(other)) !== false) {
    const message =
      `the operations fit two models: --model ${choice.model} finds a violation ` +
      `(${verdict.anomalies[0]?.summary}), ${describeChoice(other)} finds none`
    return {
      ...makeUnjudgedVerdict(verdict.input, { code: 'ambiguous-model', message }),
      notes: verdict.notes,
    }
  }
  const doubts = [
    await doubtOnFailures(choice, history, judgedBy),
    await doubtOnBeginning(choice, history, verdict, checkWith),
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
  asked?.model === undefined && choice?.model !== undefined ? weakerModels[choice.model] : undefined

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
