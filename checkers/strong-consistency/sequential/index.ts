/**
 * Checks sequential consistency (Lamport 1979): there is a total order of all operations that respects each process's
 * program order and that the model allows. Real time does not matter. Keys cannot be checked separately, because each
 * key may have a legal order while no combined order exists.
 *
 * An operation of unknown outcome is the last of its process. It may take effect anywhere after that process's earlier
 * operations, or never.
 *
 * Registers with unique values are decided by ordering their blocks (`order-blocks.ts`). Any other history is valid if
 * it is linearizable, and otherwise needs a search (`search.ts`). Both problems are NP-complete, so the verdict may be
 * `unknown`.
 */

import type { Anomaly, Checker, CheckerPlugin, Limits } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { withRules } from '../../core/rule.ts'
import casRegister from '../../models/cas-register.ts'
import { objectRules } from '../../rules/registers.ts'
import { runWithinLimits, withLimitFallback } from '../../shared/limits.ts'
import { restrictHistory } from '../../shared/minimize.ts'
import { type Contradiction, decideSequential } from './decide-sequential.ts'
import { explainContradiction } from './explain-contradiction.ts'
import { minimizeContradiction } from './minimize-contradiction.ts'

/** Returns a sequential consistency checker for a model, such as `sequential(casRegister)`. */
export const sequential = <S, O>(model: Model<S, O>): Checker =>
  withRules(
    [
      model.registers?.cas === true && objectRules['false-condition'],
      model.registers !== undefined && objectRules.phantom,
      objectRules.sequential,
    ],
    (history, limits) =>
      runWithinLimits(`the model ${model.name}`, () => {
        const outcome = decideSequential(history, model, limits)
        const { stats } = outcome
        if (outcome.valid) return { valid: true, stats }
        const [first, ...rest] = outcome.contradictions
        const prove = (one: Contradiction): Anomaly => proveContradiction(history, model, one, limits)
        return { valid: false, anomalies: [prove(first), ...rest.map(prove)], stats }
      }),
  )

/** Minimizes a contradiction, then checks the minimized history again to get the cycle that explains it. */
const proveContradiction = <S, O>(
  history: History,
  model: Model<S, O>,
  { core }: Contradiction,
  limits: Limits,
): Anomaly => {
  if (limits.isProofUnread) return explainContradiction(history, restrictHistory(history, core), model, undefined)
  const proof = restrictHistory(history, minimizeContradiction(history, model, core, limits))
  const refuted = withLimitFallback(
    () => {
      const again = decideSequential(proof.history, model, limits)
      return again.valid ? undefined : again.contradictions[0].refuted
    },
    () => undefined,
  )
  return explainContradiction(history, proof, model, refuted)
}

export default {
  summary: 'all operations fit into one order that keeps the order of each process',
  check: sequential(casRegister),
  against: sequential,
} satisfies CheckerPlugin
