/** Helpers to define a checker and to combine its results into one verdict. */

import type { Anomaly, Checker, Stats, UnknownCode, Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { type Mistake, pickMistake } from '../core/mistakes.ts'
import { UnsupportedOperationError } from '../core/model.ts'
import { checkEachKey } from './check-each-key.ts'
import { abbreviateList } from './format.ts'
import { ResourceMeter, runWithinLimits } from './limits.ts'
import { hasKeys } from './split-by-key.ts'

/** Like `defineChecker`, but checks each key separately if the operations have keys. */
export const definePerKeyChecker = (name: string, check: Check): Checker => {
  const unkeyed = defineChecker(name, check)
  return (history, limits) =>
    hasKeys(history) ? runWithinLimits(name, () => checkEachKey(history, limits, unkeyed)) : unkeyed(history, limits)
}

/**
 * Wraps `check` as a checker that returns `unknown` if it exceeds its limits or meets an unsupported operation
 * (`UnsupportedOperationError`).
 */
export const defineChecker =
  (name: string, check: Check): Checker =>
  (history, limits) =>
    runWithinLimits(name, () => {
      const meter = new ResourceMeter(limits)
      meter.poll()
      return check(history, meter)
    })

type Check = (history: History, meter: ResourceMeter) => Verdict

/** The reason for an unknown verdict. Reasons for which schism has advice also carry a code or a mistake. */
export type UnknownReason =
  string | { readonly code?: UnknownCode; readonly reason: string; readonly mistake?: Mistake | undefined }

/** The reason for an unknown verdict if the named nodes or keys have no final read. */
export const explainMissingFinalReads = (names: readonly string[]): UnknownReason | undefined =>
  names.length === 0 ? undefined : { code: 'no-final-reads', reason: `not read in the end: ${abbreviateList(names)}` }

/**
 * Builds a verdict. It is invalid if there is an anomaly, unknown if there is a reason or `vacuous` is set, and
 * otherwise valid.
 * @param vacuous set if the history could not have shown a violation; says why
 */
export const makeVerdict = (
  anomalies: readonly (Anomaly | undefined)[],
  reasons: readonly (UnknownReason | undefined)[],
  stats: Stats,
  vacuous: string | undefined,
): Verdict => {
  const [first, ...rest] = anomalies.filter((anomaly) => anomaly !== undefined)
  if (first !== undefined) return { valid: false, anomalies: [first, ...rest], stats }
  if (vacuous !== undefined) return { valid: 'unknown', reason: vacuous, code: 'vacuous', stats }
  const given = reasons.filter((one) => one !== undefined)
  const reason = given.map((one) => (typeof one === 'string' ? one : one.reason)).join('; ')
  if (reason === '') return { valid: true, stats }
  const coded = given.filter((one) => typeof one !== 'string')
  const code = coded.find((one) => one.code)?.code
  return { valid: 'unknown', ...(code && { code }), ...pickMistake(coded.find((one) => one.mistake)), reason, stats }
}

/** Returns the list that an operation completed with. @throws UnsupportedOperationError if the value is not a list */
export const readList = ({ columns, fs }: History, completion: number): readonly unknown[] => {
  const { value, partner, index, f } = columns
  const list: unknown = value.at(completion)
  if (Array.isArray(list)) return list
  const start = partner[completion]!
  throw new UnsupportedOperationError(`the ${fs[f[start]!]} ${index[start]} completed without a list of elements`)
}

/** The error for an operation whose `f` the checker does not know. */
export const unexpectedOperationError = (
  history: History,
  position: number,
  expected: string,
): UnsupportedOperationError => {
  const { index, f } = history.columns
  const name = JSON.stringify(history.fs[f[position]!])
  return new UnsupportedOperationError(`operation ${index[position]}: f ${name}: expected ${expected}`)
}
