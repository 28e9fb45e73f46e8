/**
 * Linearizability (Herlihy and Wing 1990): every operation took effect at one moment between its
 * invocation and its completion, as the model allows. A history is linearizable exactly when the history of
 * each object is, so each object is checked separately.
 *
 * Fast rules come first (decide-without-search.ts): they decide registers whose written values never
 * repeat, and find most violations of the others. The search decides the rest (search-parts.ts).
 *
 * The general problem is NP-complete. Histories with many concurrent operations on one key whose values repeat may
 * exceed the limits; the verdict is then `unknown`.
 */
import type { Checker, CheckerPlugin, Limits, Stats } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import { runWithinLimits } from '../../shared/limits.ts'
import { decideWithoutSearch, type FastDecision } from './decide-without-search.ts'
import { minimizeViolation } from './minimize-violation.ts'
import { describeViolation } from './prove-violation.ts'
import { searchParts } from './search-parts.ts'

/** A checker for one model: `linearizable(casRegister)`. */
export const linearizable = <S, O>(model: Model<S, O>): Checker =>
  Object.assign(
    (history: History, limits: Limits) =>
      runWithinLimits(`the model ${model.name}`, () => {
        const decided = decideWithoutSearch(history, model, limits)
        const [first, ...more] = decided.anomalies
        if (first !== undefined)
          return { valid: false, anomalies: [first, ...more], stats: getStats(decided, 0) }
        const held = history.length * EVENT_BYTES
        const { keys, undecided } = decided
        const { configurations, violation, reason } = searchParts(
          undecided,
          model,
          limits,
          keys,
          held,
        )
        const stats = getStats(decided, configurations)
        if (violation !== undefined) {
          const { problem, search } = violation
          const { key, start } = problem.part
          const kept = minimizeViolation(problem, search, limits).map((op) => start[op]!)
          return { valid: false, anomalies: [describeViolation(history, model, key, kept)], stats }
        }
        return reason === undefined ? { valid: true, stats } : { valid: 'unknown', reason, stats }
      }),
    { model: model as Model },
  )

const EVENT_BYTES = 32

const getStats = <O>(
  { operations, keys, indeterminate, violations }: FastDecision<O>,
  configurations: number,
): Stats => ({
  ...{ operations, keys, configurations, indeterminate },
  ...(violations > 1 ? { violatingKeys: violations } : {}),
})

export default {
  summary: 'every operation takes effect at one moment between its invocation and its completion',
  check: linearizable(casRegister),
  against: linearizable,
} satisfies CheckerPlugin
