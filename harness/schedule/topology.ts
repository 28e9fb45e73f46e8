/** Describes a system's cluster to fault planners. */
import { readVersions } from '../cluster/versions.ts'
import type { System } from '../plugin/system.ts'
import type { Topology } from '../plugin/topology.ts'

/** @param version as the user wrote it @throws UsageError for an unknown version */
export const topologyOf = (system: System, nodes: number, version?: string): Topology => {
  const { spareDisks, upgrades } = system
  const members = system.members(nodes)
  const initial = members.map(({ name }) => name).map(readVersions(system, members, version))
  return {
    members,
    hasPrimaries: system.primaries !== undefined,
    hasMembership: system.membership !== undefined,
    ...(system.hasMaelstromFaults && { hasMaelstromFaults: true }),
    ...(spareDisks === undefined ? {} : { spareDisks }),
    ...(upgrades === undefined ? {} : { versions: { steps: upgrades.steps, initial } }),
  }
}
