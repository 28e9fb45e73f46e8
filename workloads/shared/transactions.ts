/** Chooses the checkers for workloads that are designed to provoke one specific transactional anomaly. */
import { findIsolationLevel } from '../../checkers/shared/promises.ts'
import { listAppend } from '../../checkers/transactions/list-append.ts'
import { rwRegister } from '../../checkers/transactions/rw-register.ts'
import type { Checker } from '../../harness/index.ts'

const generalCheckers = { 'list-append': listAppend, 'rw-register': rwRegister }

export interface TargetAnomaly {
  /** The checker of the workload's own anomaly, and its name. */
  readonly name: string
  readonly check: Checker
  /** The general checker of the data type. */
  readonly type: keyof typeof generalCheckers
}

/**
 * The general checker judges the history at the promised level, so that a run also proves something if the promise
 * allows the workload's anomaly. If the promise forbids it, the workload's own checker comes first, because its proofs
 * are easier to read.
 * @param level `read-committed` if the promise allows the anomaly
 */
export const anomalyCheckers = (
  { name, check, type }: TargetAnomaly,
  { level, claimed }: { readonly level: string; readonly claimed: string },
): Readonly<Record<string, Checker>> => {
  const general = generalCheckers[type](findIsolationLevel(claimed)!)
  if (level === 'read-committed') return { [type]: general }
  const both: Checker = (history, limits) => {
    const own = check(history, limits)
    if (own.valid === false) return own
    const rest = general(history, limits)
    if (rest.valid === false) return rest
    return own.valid === true && rest.valid === 'unknown' ? rest : own
  }
  return { [name]: both }
}
