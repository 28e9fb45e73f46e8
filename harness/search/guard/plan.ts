/** Plans the run of a finding for code that may have changed since. */

import type { FindingPlan } from '../../../results/contracts/finding.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { Catalog } from '../../base/catalog.ts'
import { planRun } from '../../run/plan.ts'
import type { RunRequest } from '../../run/request.ts'
import { resolveFaultNames, UnknownTarget } from '../../run/schedule/check.ts'
import type { ResolvedSystem } from '../../targets/resolve.ts'
import type { PlannedFinding } from './check.ts'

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
