/** Describes a system's cluster to fault planners. */

import { tryOr } from '../../../checkers/core/try-or.ts'
import { backendTraits } from '../../../results/contracts/backends.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { listPlaceholderSpecs } from '../../backends/shared/placeholder-specs.ts'
import { readVersions } from '../../backends/shared/versions.ts'
import { JOB_ROLE, type Member } from '../../plugin/members.ts'
import type { System } from '../../plugin/system.ts'
import type { Topology } from '../../plugin/topology.ts'

/**
 * Describes a system's cluster of this size. `version` is the value of `--version`.
 * @throws UsageError for an unknown version
 */
export const buildTopology = (system: System, nodes: number, version?: string): Topology => {
  const { spareDisks, upgrades, dependencies, hasDynamicAddresses } = system
  const helpers = system.helpers?.filter(({ role }) => role !== JOB_ROLE)
  const members = system.members(nodes)
  const initial = members.map(({ name }) => name).map(readVersions(system, members, version))
  return {
    members,
    ...omitUndefined({ helpers, dependencies, hasDynamicAddresses, stateless: listStateless(system) }),
    hasPrimaries: system.primaries !== undefined,
    hasMembership: system.membership !== undefined,
    ...(system.hasMaelstromFaults && { hasMaelstromFaults: true }),
    ...(spareDisks === undefined ? {} : { spareDisks }),
    ...(upgrades === undefined ? {} : { versions: { steps: upgrades.steps, initial } }),
  }
}

const statelessBySystem = new WeakMap<System, readonly string[] | undefined>()

const listStateless = (system: System): readonly string[] | undefined =>
  statelessBySystem.getOrInsertComputed(system, () =>
    // The user's `spec` may throw with default options. The run calls it again, and reports the error.
    tryOr(undefined, () => {
      const specs = listPlaceholderSpecs(system)
      const names = system.members(system.sizes.default).map(({ name }) => name)
      const stateless = names.filter((name) => specs.get(name)!.dataFolder === undefined)
      return stateless.length > 0 && stateless.length < names.length ? stateless : undefined
    }),
  )

/** The same for a run, whose backend may be able to infer the leader. */
export const buildRunTopology = (
  system: System,
  {
    nodes,
    backend,
    systemVersion,
  }: Pick<RunRecord, 'nodes' | 'backend'> & { readonly systemVersion?: string | undefined },
): Topology => {
  const topology = buildTopology(system, nodes, systemVersion)
  const canInfer = backendTraits[backend].carriesTraffic && listReplicas(topology.members).length > 1
  return canInfer && !topology.hasPrimaries ? { ...topology, canInferLeader: true } : topology
}

/** The nodes that probably replicate each other: those of the most common role. */
export const listReplicas = (members: readonly Member[]): readonly string[] =>
  members
    .map(({ role }) => members.filter((other) => other.role === role).map(({ name }) => name))
    .reduce((most, group) => (group.length > most.length ? group : most), [])
