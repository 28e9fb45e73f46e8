/**
 * Turns the options of a check into a function that judges histories, with the checkers that `schism check` would use.
 */
import type { Checker } from '../../../checkers/core/checker.ts'
import type { History } from '../../../checkers/core/history/history.ts'
import { isJsValue, toRecordable } from '../../../checkers/core/js-values.ts'
import { createStatsChecker } from '../../../checkers/run/stats.ts'
import { type ConsistencyModel, type IsolationLevel, modelsWithoutRealTime } from '../../../checkers/shared/promises.ts'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { chooseCheckers, OptionError } from '../../judge/choose.ts'
import type { CheckerChoice } from '../../judge/input.ts'
import { DEFAULT_CHECK_LIMITS, startLimits } from '../../judge/limits.ts'
import { adaptModel, type Model, type ModelCall } from '../../judge/own-model.ts'
import { judgeHistory, withReasons } from '../../judge/record.ts'
import type { ModelName } from '../../plugin/names.ts'
import { type AnonymousCallPolicy, type Recording, readHistory } from './read-history.ts'

/** A consistency model or an isolation level. See `docs/reference/checkers.md` and `docs/reference/transactions.md`. */
export type Level = ConsistencyModel | IsolationLevel | 'all' | (string & {})

/** The options of `schism check`. */
export interface CheckOptions<State = unknown, Call extends ModelCall = ModelCall> {
  /** Your own model, or the name of a built-in model or checker. */
  readonly model: Model<State, Call> | ModelName
  /** Default: `linearizable` for a model, `strict-serializable` for transactions. */
  readonly consistency?: Level | readonly Level[]
  /** The state of each key of a built-in model before the first call. */
  readonly initial?: unknown
  /** The options of a checker, as `schism list` shows them. */
  readonly options?: Readonly<Record<string, string | number | boolean>>
  /** Transaction anomalies that do not count as violations, such as `G2-item`. */
  readonly tolerate?: readonly string[]
  /** The assumptions that the `rw-register` checker may use to infer the version order, as in Elle. */
  readonly versionOrder?: readonly ('wfr-keys' | 'sequential-keys' | 'linearizable-keys')[]
  /**
   * With `observe`, a failed compare-and-set proves that the register held another value. With `drop`, it proves
   * nothing.
   */
  readonly failedCas?: 'observe' | 'drop'
  /** After this time the outcome is unknown. The check blocks the thread meanwhile. Default: 60,000. */
  readonly timeoutMs?: number
  /** The folder for the report of a failed assertion; `false` saves no report. Default: `results/runs`. */
  readonly store?: string | false
}

/** The options that choose checkers. */
export const CHECKER_OPTION_NAMES: readonly (keyof CheckOptions)[] = [
  'model',
  'consistency',
  'initial',
  'options',
  'tolerate',
  'versionOrder',
  'failedCas',
]
const OPTION_NAMES: readonly (keyof CheckOptions)[] = [...CHECKER_OPTION_NAMES, 'timeoutMs', 'store']

/** Its type would make the small package `schism-check` depend on zod, so no public type may name it. @internal */
export interface JudgedHistory {
  readonly history: History
  readonly verdict: VerdictRecord
}

/**
 * Returns a function that checks a recording.
 * @throws UsageError for invalid options, or later for a bad history or model
 * @internal
 */
export const prepareCheck = async (options: CheckOptions): Promise<(recording: Recording) => JudgedHistory> => {
  refuseUnknownOptions(options, OPTION_NAMES)
  const { timeoutMs = DEFAULT_CHECK_LIMITS.timeoutMs } = options
  if (!(timeoutMs > 0)) throw new UsageError(`timeoutMs: expected a positive number, found ${timeoutMs}`)
  const choice = toChoice(options)
  const checkers = await chooseCheckersByOptions(options)
  const anonymous = decideAnonymous(choice, checkers)
  return (recording) => {
    const history = readHistory(recording, anonymous)
    if (Object.values(checkers).some((check) => check.model === undefined)) refuseCollections(history, choice.model)
    const limits = startLimits({ ...DEFAULT_CHECK_LIMITS, timeoutMs })
    return { history, verdict: judgeHistory('history', history, checkers, limits) }
  }
}

/** Loads the checkers that the options select, keyed by name. @throws UsageError */
export const chooseCheckersByOptions = (options: CheckOptions): Promise<Readonly<Record<string, Checker>>> => {
  const own = typeof options.model === 'string' ? undefined : adaptModel(options.model)
  return chooseCheckers(toChoice(options), own).catch((error: unknown) => {
    throw error instanceof OptionError ? new UsageError(toOptionNames(error.message)) : error
  })
}

/**
 * Makes the verdict unknown if a method never succeeded. Every model allows indeterminate calls, so they prove nothing.
 * @internal
 */
export const unknownIfNeverSucceeded = ({ history, verdict }: JudgedHistory): JudgedHistory => {
  const counted = createStatsChecker()(history, startLimits(DEFAULT_CHECK_LIMITS))
  if (verdict.valid === false || counted.valid !== 'unknown' || history.length === 0) return { history, verdict }
  const f = history.fs.find((name) => counted.stats?.[`ok.${name}`] === 0)
  const error = [...history].find((event) => event.f === f && event.error !== undefined)?.error
  const why = error === undefined ? 'was it awaited?' : `the first error was: ${error}`
  const reason = {
    code: 'too-few-operations',
    message: `no call of ${f} succeeded; ${why}`,
  } as const
  if (f === undefined) return { history, verdict }
  return { history, verdict: withReasons({ ...verdict, valid: 'unknown' }, [reason]) }
}

/**
 * Makes the verdict unknown if a call is still running. It hangs or was not awaited, and its result may be wrong.
 * @internal
 */
export const unknownIfCallsPending = ({ history, verdict }: JudgedHistory): JudgedHistory => {
  const open = [...history.operations()].filter(({ completion }) => completion === undefined)
  if (verdict.valid === false || open.length === 0) return { history, verdict }
  const names = [...new Set(open.map(({ invoke }) => invoke.f))].join(', ')
  const message =
    `${open.length} of the calls (${names}) had not ended at the check; was each one awaited? ` +
    'A call that may hang must throw after a timeout'
  const reason = { code: 'incomplete-run', message } as const
  return { history, verdict: withReasons({ ...verdict, valid: 'unknown' }, [reason]) }
}

/** Throws for an unknown option, because a misspelled option would silently change what is checked. */
export const refuseUnknownOptions = (options: object, known: readonly string[]): void => {
  if (typeof options !== 'object' || options === null)
    throw new UsageError("options: expected an object such as { model: 'register' }")
  const unknown = Object.keys(options).find((name) => !known.includes(name))
  if (unknown !== undefined) throw new UsageError(`unknown option ${unknown}${formatDidYouMean(unknown, known)}`)
}

const toChoice = (given: CheckOptions): CheckerChoice & { readonly model: string } => {
  const { model, consistency, initial, options = {}, tolerate, versionOrder, failedCas } = given
  const levels = consistency === undefined ? undefined : [consistency].flat()
  if (levels?.length === 0) throw new UsageError('consistency: expected at least one level')
  return {
    model: typeof model === 'string' ? model : 'your model',
    options: Object.fromEntries(Object.entries(options).map(([name, value]) => [name, `${value}`])),
    ...omitUndefined({ consistency: levels, tolerate, versionOrder, failedCas }),
    ...(initial === undefined ? {} : { initial: { value: toRecordable(initial) } }),
  }
}

/** Rewrites command-line flags in a message as library options: `--failed-cas` becomes `failedCas`. */
const toOptionNames = (message: string): string =>
  message
    .replaceAll('--promise', '--consistency')
    .replaceAll(/--([a-z-]+)/g, (_, name: string) =>
      name.replaceAll(/-(.)/g, (__, letter: string) => letter.toUpperCase()),
    )

/** Models and checkers that need to know which client made each call. */
const CHECKS_NEEDING_CLIENTS = [
  'mutex',
  'lock',
  'reentrant-lock',
  'lock-safety',
  'log',
  'watch',
  'watch-order',
  'broadcast',
]

const decideAnonymous = (
  { model, consistency = [] }: CheckerChoice & { readonly model: string },
  checkers: Readonly<Record<string, Checker>>,
): AnonymousCallPolicy => {
  const refused = [model, ...consistency].find(
    (name) => [...CHECKS_NEEDING_CLIENTS, ...modelsWithoutRealTime].includes(name) || /session|sequential/.test(name),
  )
  if (refused !== undefined) return { refused }
  return Object.keys(checkers).join() === 'linearizable' ? 'shared' : 'single'
}

/**
 * Rejects `Set` and `Map` values. A checker that expects a list or a plain object would report them as wrong results.
 */
const refuseCollections = (history: History, checker: string): void => {
  for (const { f, value, index } of history)
    if (isJsValue(value) && /^(Set|Map) /.test(value.$js))
      throw new UsageError(
        `event ${index}: ${f} has a ${value.$js.slice(0, 3)}, but ${checker} expects a list or a plain object: ` +
          'use [...set] or Object.fromEntries(map)',
      )
}
