/** Checks a recorded history, and fails a test unless it is valid. */

import type { Anomaly } from '../../../checkers/core/checker.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import { describeExcuses } from '../../../results/report/excuses.ts'
import { messageOf } from '../../base/errors.ts'
import type { Model, ModelCall } from '../../judge/own-model.ts'
import {
  type CheckOptions,
  type JudgedHistory,
  prepareCheck,
  unknownIfCallsPending,
  unknownIfNeverSucceeded,
} from './prepare.ts'
import type { Recording } from './read-history.ts'

export interface CheckResult {
  /**
   * `unknown` means that the history has too few operations to judge, or that the search hit a limit. It is not a pass.
   */
  readonly outcome: 'valid' | 'violation' | 'unknown'
  /** The proofs of a violation. */
  readonly anomalies: readonly Anomaly[]
  /** Why a checker has no verdict. */
  readonly reasons: readonly Reason[]
  /** The outcome, anomalies and reasons as text. */
  readonly message: string
  /** The path of the HTML report that a failed assertion has saved. A browser saves none. */
  readonly report?: string
}

/** Thrown by an assertion for a violation, and for an unknown outcome. */
export class ConsistencyError extends Error {
  override readonly name = 'ConsistencyError'
  declare readonly result: CheckResult

  constructor(result: CheckResult) {
    super(result.message)
    // Make `result` non-enumerable. Otherwise test runners would print it and repeat the message.
    Object.defineProperty(this, 'result', { value: result })
  }
}

/**
 * Checks a history, and returns the outcome. It writes no file. If a call of a recorder has not ended, the outcome is
 * not valid. In a list of events, such a call counts as indeterminate.
 * @throws UsageError for a wrong option, a malformed history, a value that cannot be compared, or a step that throws
 *
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { check } from 'schism/check'
 *
 * const result = await check(
 *   [
 *     { type: 'invoke', process: 0, f: 'write', value: new Date(1) },
 *     { type: 'ok', process: 0, f: 'write' },
 *     { type: 'invoke', process: 1, f: 'read' },
 *     { type: 'ok', process: 1, f: 'read', value: new Date(2) },
 *   ],
 *   { model: 'register' },
 * )
 * assert.equal(result.outcome, 'violation')
 * ```
 */
export const check = async <State, Call extends ModelCall>(
  history: Recording,
  options: CheckOptions<State, Call>,
): Promise<CheckResult> => toCheckResult(await judge(history, options as CheckOptions))

/**
 * Checks a history with any model, checker or level.
 * @throws ConsistencyError with the proof and the path of an HTML report, unless the history is valid
 * @throws UsageError as `check` does
 *
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { assertValid, recorder } from 'schism/check'
 *
 * const history = recorder()
 * await history.record({ f: 'add', value: 1 }, async () => {})
 * await history.record({ f: 'read' }, async () => [])
 * await assert.rejects(assertValid(history, { model: 'set', store: false }), /lost/)
 * ```
 */
export const assertValid = async <State, Call extends ModelCall>(
  history: Recording,
  options: CheckOptions<State, Call>,
): Promise<void> => {
  const result = await checkAndReport(history, options as CheckOptions)
  if (result.outcome !== 'valid') throw new ConsistencyError(result)
}

/** Like `check`, but saves a report unless the history is valid. @internal */
export const checkAndReport = async (history: Recording, options: CheckOptions): Promise<CheckResult> => {
  const judged = await judge(history, options)
  const result = toCheckResult(judged)
  return result.outcome === 'valid' ? result : withReport(result, judged, options.store)
}

/**
 * Asserts that each call took effect at one moment between its start and its end, as the model allows (Herlihy and
 * Wing 1990). It is `assertValid` with the level `linearizable`.
 *
 * @example
 * ```ts
 * import { assertLinearizable, recorder } from 'schism/check'
 *
 * let count = 0
 * const history = recorder()
 * const counter = history.wrap({ increment: async () => ++count })
 * await Promise.all([counter.increment(), counter.increment()])
 * await assertLinearizable(history, { init: 0, step: (n) => ({ state: n + 1, result: n + 1 }) })
 * ```
 */
export const assertLinearizable = <State, Call extends ModelCall>(
  history: Recording,
  model: CheckOptions<State, Call>['model'],
  options: Omit<CheckOptions, 'model' | 'consistency'> = {},
): Promise<void> => assertValid(history, { ...options, model, consistency: 'linearizable' })

/**
 * Gives a model its types: the state is inferred from `init`. It returns its argument. A file whose default export is a
 * model also works with `schism check --model FILE`.
 *
 * @example
 * ```ts
 * import { assertLinearizable, defineModel, recorder } from 'schism/check'
 *
 * const stack = defineModel({
 *   init: [] as unknown[],
 *   step: (items, { f, value }) => ({ state: items, result: f === 'push' ? items.push(value) : items.pop() }),
 * })
 * const history = recorder()
 * const list = history.wrap<number[]>([])
 * await Promise.all([list.push(1), list.push(2), list.pop()])
 * await assertLinearizable(history, stack)
 * ```
 */
export const defineModel = <State, Call extends ModelCall = ModelCall>(model: Model<State, Call>): Model<State, Call> =>
  model

const judge = async (history: Recording, options: CheckOptions): Promise<JudgedHistory> => {
  const judged = (await prepareCheck(options))(history)
  return unknownIfNeverSucceeded(Array.isArray(history) ? judged : unknownIfCallsPending(judged))
}

const MAX_ANOMALIES = 3
const MAX_LINES = 40

/** @internal */
export const toCheckResult = ({ verdict }: JudgedHistory): CheckResult => {
  const { anomalies, reasons, notes, valid, checkers } = verdict
  const outcome = valid === false ? 'violation' : verdict.outcome === 'valid' ? 'valid' : 'unknown'
  const names = Object.keys(checkers).join(', ')
  const more = anomalies.length - MAX_ANOMALIES
  const lines = [
    `${outcome.toUpperCase()}${names === '' ? '' : `, checked for: ${names}`}`,
    ...anomalies.slice(0, MAX_ANOMALIES).flatMap(describeAnomaly),
    ...(more > 0 ? [`and ${more} more anomalies`] : []),
    ...reasons.map(({ message }) => message),
    ...describeExcuses(verdict.excuses).map((text) => `excused: ${text}`),
    ...notes.map((note) => `note: ${note}`),
  ]
  return { outcome, anomalies: anomalies as readonly Anomaly[], reasons, message: lines.join('\n') }
}

const describeAnomaly = (anomaly: JudgedHistory['verdict']['anomalies'][number]): string[] => {
  const { type, summary, reasoning = [] } = anomaly
  return [`${type}: ${summary}`, ...reasoning.slice(0, MAX_LINES).map((line) => `  ${line}`)]
}

/** Saves the HTML report and adds its path to the result. If saving fails, the result is still returned. @internal */
export const withReport = async (
  result: CheckResult,
  judged: JudgedHistory,
  store: string | false | undefined,
): Promise<CheckResult> => {
  if (store === false || globalThis.process?.versions?.node === undefined) return result
  try {
    const report = await (await import('./save-report.ts')).saveReport(judged, store)
    if (report === undefined) return result
    return { ...result, report, message: `${result.message}\nreport: ${report}` }
  } catch (error) {
    return { ...result, message: `${result.message}\nno report: ${messageOf(error)}` }
  }
}
