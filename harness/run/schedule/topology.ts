/** Describes a system's cluster to fault planners. */

import { defined } from '../../../results/defined.ts'
import { readVersions } from '../../backends/shared/versions.ts'
import { JOB_ROLE } from '../../plugin/members.ts'
import type { System } from '../../plugin/system.ts'
import type { Topology } from '../../plugin/topology.ts'

/** Describes a system's cluster of this size. `version` is the value of `--version`. @throws UsageError for an unknown version */
export const buildTopology = (system: System, nodes: number, version?: string): Topology => {
  const { spareDisks, upgrades, dependencies } = system
  const helpers = system.helpers?.filter(({ role }) => role !== JOB_ROLE)
  const members = system.members(nodes)
  const initial = members.map(({ name }) => name).map(readVersions(system, members, version))
  return {
    members,
    ...defined({ helpers, dependencies }),
    hasPrimaries: system.primaries !== undefined,
    hasMembership: system.membership !== undefined,
    ...(system.hasMaelstromFaults && { hasMaelstromFaults: true }),
    ...(spareDisks === undefined ? {} : { spareDisks }),
    ...(upgrades === undefined ? {} : { versions: { steps: upgrades.steps, initial } }),
  }
}
