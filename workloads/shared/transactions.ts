/** Chooses the checkers for workloads that are designed to provoke one specific transactional anomaly. */
import { withRules } from '../../checkers/core/rule.ts'
import { findIsolationLevel, rareIsolationLevels } from '../../checkers/shared/promises.ts'
import { createListAppendChecker } from '../../checkers/transactions/list-append.ts'
import { createRwRegisterChecker } from '../../checkers/transactions/rw-register.ts'
import type { Checker } from '../../harness/index.ts'

/** The level of a general checker. A rare isolation level has no level of its own in the promise table. */
export const chooseIsolationLevel = ({
  level,
  claimed,
}: {
  readonly level: string
  readonly claimed: string
}): string => rareIsolationLevels.find((one) => one === claimed) ?? level

const generalCheckers = {
  'list-append': createListAppendChecker,
  'rw-register': createRwRegisterChecker,
}

export interface TargetAnomaly {
  /** The name of the anomaly that the workload provokes. `check` looks for only this anomaly. */
  readonly name: string
  readonly check: Checker
  /** The workload's data type, which selects the Elle-style checker for all other anomalies. */
  readonly type: keyof typeof generalCheckers
}

/**
 * Returns the checkers for a workload that provokes one anomaly. The Elle-style checker always checks the promised
 * isolation level, so a run is useful even if that level allows the anomaly. If the level forbids the anomaly, the
 * specialized checker runs first, because its proofs are easier to read.
 * @param level `read-committed` if the promised level allows the anomaly
 */
export const selectAnomalyCheckers = (
  { name, check, type }: TargetAnomaly,
  { level, claimed }: { readonly level: string; readonly claimed: string },
): Readonly<Record<string, Checker>> => {
  const general = generalCheckers[type](findIsolationLevel(claimed)!)
  if (level === 'read-committed') return { [type]: general }
  const both: Checker = (history, limits) => {
    const targetVerdict = check(history, limits)
    if (targetVerdict.valid === false) return targetVerdict
    const generalVerdict = general(history, limits)
    if (generalVerdict.valid === false) return generalVerdict
    return targetVerdict.valid === true && generalVerdict.valid === 'unknown' ? generalVerdict : targetVerdict
  }
  // The general checker has all rules. The target's main rule must be tested, even where the level has no rule for it.
  const rules = general.rules!.map((rule) => check.rules!.find((own) => own.name === rule.name) ?? rule)
  return { [name]: withRules(rules, both) }
}
