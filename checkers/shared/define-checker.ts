/** How most checkers are defined, and how they put what they found into one verdict. */
import type { Anomaly, Checker, Stats, Verdict } from '../checker.ts'
import type { History } from '../history/history.ts'
import { NotInModel } from '../model.ts'
import { checkEachKey } from './check-each-key.ts'
import { Meter, runWithinLimits } from './limits.ts'
import { hasKeys } from './split-by-key.ts'

/** A checker that judges each key separately where operations have keys; otherwise as `defineChecker`. */
export const definePerKeyChecker = (name: string, check: Check): Checker => {
  const whole = defineChecker(name, check)
  return (history, limits) =>
    hasKeys(history)
      ? runWithinLimits(name, () => checkEachKey(history, limits, whole))
      : whole(history, limits)
}

/** A checker that answers `unknown` when it exceeds its limits, or when it does not know an operation (`NotInModel`). */
export const defineChecker =
  (name: string, check: Check): Checker =>
  (history, limits) =>
    runWithinLimits(name, () => {
      const meter = new Meter(limits)
      meter.poll()
      return check(history, meter)
    })

type Check = (history: History, meter: Meter) => Verdict

/**
 * Any anomaly is a violation; otherwise any reason makes the verdict unknown.
 * @param vacuous why nothing in the history could have been a violation; undefined where something could
 */
export const makeVerdict = (
  anomalies: readonly (Anomaly | undefined)[],
  reasons: readonly (string | undefined)[],
  stats: Stats,
  vacuous: string | undefined,
): Verdict => {
  const [first, ...rest] = anomalies.filter((anomaly) => anomaly !== undefined)
  if (first !== undefined) return { valid: false, anomalies: [first, ...rest], stats }
  if (vacuous !== undefined) return { valid: 'unknown', reason: vacuous, code: 'vacuous', stats }
  const reason = reasons.filter((one) => one !== undefined).join('; ')
  return reason === '' ? { valid: true, stats } : { valid: 'unknown', reason, stats }
}

/** The list that an operation completed with. @throws NotInModel */
export const readList = ({ columns, fs }: History, completion: number): readonly unknown[] => {
  const { value, partner, index, f } = columns
  const list: unknown = value.at(completion)
  if (Array.isArray(list)) return list
  const start = partner[completion]!
  throw new NotInModel(`the ${fs[f[start]!]} ${index[start]} completed without a list of elements`)
}

/** An operation whose `f` the checker does not know. */
export const unexpectedOperation = (
  history: History,
  position: number,
  expected: string,
): NotInModel => {
  const { index, f } = history.columns
  const name = JSON.stringify(history.fs[f[position]!])
  return new NotInModel(`operation ${index[position]}: f ${name}: expected ${expected}`)
}
