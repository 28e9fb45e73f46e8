/** Tells whether a changed run can still be executed. */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { checkSchedule } from '../../run/schedule/check.ts'
import { buildRunTopology } from '../../run/schedule/topology.ts'

/** Whether the schedule is valid for the cluster: a targeted node may have been removed. */
export const hasValidSchedule = (run: RunRecord, { systems, faults }: Catalog): boolean => {
  const { system, schedule, nodes, backend, timeLimitS } = run
  const topology = buildRunTopology(requirePlugIn('system', systems, system), { nodes, backend })
  try {
    checkSchedule('', schedule, { faults, topology, timeLimitS })
    return true
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}
