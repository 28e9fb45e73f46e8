/**
 * Checks linearizability (Herlihy and Wing 1990): every operation appears to take effect at one instant between its
 * invocation and its completion, in an order that the model allows. A history is linearizable if and only if each
 * object's history is, so each object is checked separately.
 *
 * Fast algorithms run first (decide-without-search.ts). They decide registers and collections whose values are unique,
 * and find most violations on other registers. The search decides the rest (search-parts.ts).
 *
 * The general problem is NP-complete. A key with repeated values and many concurrent operations may exceed the limits;
 * the verdict is then `unknown`.
 */

import type { Anomaly, Checker, CheckerPlugin, Limits, Stats } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import { listLinearizabilityRules } from '../../rules/registers.ts'
import { runWithinLimits, withLimitFallback } from '../../shared/limits.ts'
import { decideWithoutSearch, type FastDecision } from './decide-without-search.ts'
import { explainRejectedStep } from './explain-step.ts'
import { minimizeViolation } from './minimize-violation.ts'
import { restrictProblem, type SearchProblem } from './problem.ts'
import { describeViolation } from './prove-violation.ts'
import type { LinearizationSearch } from './search.ts'
import { searchParts } from './search-parts.ts'

/** Returns a linearizability checker for a model, such as `linearizable(casRegister)`. */
export const linearizable = <S, O>(model: Model<S, O>): Checker =>
  Object.assign(
    (history: History, limits: Limits) =>
      runWithinLimits(`the model ${model.name}`, () => {
        const decided = decideWithoutSearch(history, model, limits)
        const [first, ...more] = decided.anomalies
        if (first !== undefined) return { valid: false, anomalies: [first, ...more], stats: getStats(decided, 0) }
        const heldBytes = history.length * BYTES_PER_EVENT
        const { keys, undecided } = decided
        const { configurations, violation, reason } = searchParts(undecided, model, limits, keys, heldBytes)
        const stats = getStats(decided, configurations)
        if (violation !== undefined) {
          const anomaly = proveViolation(history, model, violation, limits)
          return { valid: false, anomalies: [anomaly], stats }
        }
        return reason === undefined ? { valid: true, stats } : { valid: 'unknown', reason, stats }
      }),
    { model: model as Model, rules: listLinearizabilityRules(model as Model) },
  )

const BYTES_PER_EVENT = 32

const proveViolation = <S, O>(
  history: History,
  model: Model<S, O>,
  { problem, search }: { readonly problem: SearchProblem<S, O>; readonly search: LinearizationSearch },
  limits: Limits,
): Anomaly => {
  const { key, start } = problem.part
  const kept = limits.isProofUnread ? [...start.keys()] : minimizeViolation(problem, search, limits)
  const anomaly = describeViolation(
    history,
    model,
    key,
    kept.map((op) => start[op]!),
  )
  if (model.describeExpected === undefined || limits.isProofUnread) return anomaly
  return withLimitFallback(
    () => ({ ...anomaly, ...explainRejectedStep(history, restrictProblem(problem, kept), limits) }),
    () => anomaly,
  )
}

const getStats = <O>(
  { operations, keys, indeterminate, violations }: FastDecision<O>,
  configurations: number,
): Stats => ({
  operations,
  keys,
  configurations,
  indeterminate,
  ...(violations > 1 ? { violatingKeys: violations } : {}),
})

export default {
  summary: 'every operation takes effect at one moment between its invocation and its completion',
  check: linearizable(casRegister),
  against: linearizable,
} satisfies CheckerPlugin
