/** Plans the run of a finding for code that may have changed since. */

import type { Cause } from '../../../checkers/core/cause.ts'
import type { FindingPlan } from '../../../results/contracts/finding.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Catalog } from '../../base/catalog.ts'
import { planRun } from '../../run/plan.ts'
import type { RunRequest } from '../../run/request.ts'
import { resolveFaultNames, UnknownTarget } from '../../run/schedule/check.ts'
import type { ResolvedSystem } from '../../targets/resolve.ts'
import type { BrokenRule } from './causes.ts'

/** A finding, planned for the present code. */
export interface PlannedFinding {
  readonly run: RunRecord
  readonly target: ResolvedSystem
  /** A known bug names no checker. */
  readonly rule: Partial<BrokenRule> & Pick<BrokenRule, 'type'>
  readonly cause?: Cause | undefined
  /** The types of the other anomalies that its run had. */
  readonly others?: readonly string[] | undefined
  /** Those of the finding. `run` lacks them if they name a node that no longer exists. */
  readonly episodes: readonly PlannedEpisode[]
  readonly hunted?: FindingPlan['hunted'] | undefined
  readonly measured?: FindingPlan['measured'] | undefined
  readonly acceptNotSeen?: string | undefined
}

/** If the faults name a service that the user has renamed or removed, the run has only the calls. @throws UsageError */
export const planCalls = (request: RunRequest, catalog: Catalog): RunRecord => {
  try {
    return planRun(request, catalog)
  } catch (error) {
    const { schedule, userSystem } = request
    if (!(error instanceof UnknownTarget) || userSystem === undefined || schedule?.calls === undefined) throw error
    return planRun({ ...request, schedule: { ...schedule, episodes: [] } }, catalog)
  }
}

export const toPlannedFinding = (plan: FindingPlan, run: RunRecord, target: ResolvedSystem): PlannedFinding => ({
  run,
  target,
  rule: { checker: plan.violates.checker, type: plan.violates.anomaly },
  episodes: resolveFaultNames(plan.schedule, target.catalog.faults),
  cause: plan.violates.cause,
  others: plan.violates.others,
  hunted: plan.hunted,
  // Another backend has other timing, and so other odds.
  measured: run.backend === plan.backend ? plan.measured : undefined,
  acceptNotSeen: plan.acceptNotSeen,
})
