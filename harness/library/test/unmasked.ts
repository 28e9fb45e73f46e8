/**
 * A key function and a model must see the true values of secrets, which the history masks. So they run at the end of a
 * run, and the history keeps what they have said. `withCheck` does the same for checks.
 */
import type { Checker, Verdict } from '../../../checkers/core/checker.ts'
import { History, type Operation } from '../../../checkers/core/history/history.ts'
import { type KeyedAction, toKey } from '../../../checkers/data-types/invariants/effects.ts'
import { findObservations, type Json } from '../../../checkers/shared/fault-events.ts'
import { DEFAULT_CHECK_LIMITS, startLimits } from '../../judge/limits.ts'

/** What an invariant has said during the run. */
export const findChecked = (history: History, name: string) =>
  findObservations(history, 'checked').find(({ invariant }) => invariant === name)

export const computeKeys = ({ keyOf }: KeyedAction, calls: readonly Operation[]) => ({
  keys: calls.map(({ invoke: { value, index } }) => [index, toKey(keyOf(value, index))] as const),
})

/**
 * Returns the checker that `create` makes of a key function. It uses the result of `computeKeys`, if the history has
 * that.
 */
export const withKeys = (name: string, keyed: KeyedAction, create: (keyed: KeyedAction) => Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const keys = new Map(findChecked(history, name)?.keys)
    const keyOf: KeyedAction['keyOf'] = (input, operation) => keys.get(operation) ?? keyed.keyOf(input, operation)
    return create({ ...keyed, keyOf })(history, limits)
  }, create(keyed))

export const computeVerdict = (check: Checker, calls: readonly Operation[]) => {
  const events = calls.flatMap(({ invoke, completion }) => [invoke, completion!])
  const history = History.from(events.sort((a, b) => a.index - b.index))
  return { verdict: check(history, startLimits(DEFAULT_CHECK_LIMITS)) as unknown as Json }
}

/** Returns the result of `computeVerdict` in place of the checker's, if the history has that. */
export const withVerdict = (name: string, check: Checker): Checker =>
  Object.assign<Checker, Checker>(
    (history, limits) =>
      (findChecked(history, name)?.verdict as unknown as Verdict | undefined) ?? check(history, limits),
    check,
  )
