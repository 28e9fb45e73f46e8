/** Replicas. Their bugs mostly need a failover, and there is always another order of events to try. */
import { listReplicas } from '../../run/schedule/topology.ts'
import type { Kind, Subject } from './policy.ts'

/** Replicas may wait for each other at their start. Workers, which wait for a database, count as 0. */
const countReplicas = ({ spec, system: { members, sizes, dependencies = [] } }: Subject): number => {
  const all = members(spec.nodes ?? sizes.default)
  const names = listReplicas(all)
  const isReplica = (group: string): boolean =>
    all.some(({ name, role, service }) => names.includes(name) && [role, service].includes(group))
  return dependencies.every(({ from, to }) => !isReplica(from) || isReplica(to)) ? names.length : 0
}

/** Two replicas are swept like an application. A primary and its replica may have different roles. */
export const pair: Kind = (subject) => {
  const { primaries, dependencies, sizes } = subject.system
  const hasPrimary = primaries !== undefined && dependencies === undefined && (subject.spec.nodes ?? sizes.default) > 1
  return (hasPrimary || countReplicas(subject) >= 2) && { needsUsualFaults: true }
}

export const replicas: Kind = (subject) =>
  countReplicas(subject) >= 3 && {
    configurationShare: 3,
    sweepShare: 2,
    roundShare: 8,
    canEnd: false,
    // Their first rounds cut and kill under load, and aim at the leader.
    hasLevelZero: false,
    areRoundsLate: false,
    seeksDataRaces: false,
    seeksFailovers: true,
    // No peer can repair the data that one replica alone has lost.
    triesOneNode: true,
    // Many replicas know each other by address on purpose.
    unusualFaults: ['new-address'],
    // Replicas that are paused from the start may never elect a leader.
    calmShare: 0.5,
    leastLevel: 0,
    // Replicas are built to repeat a request that has failed.
    requestPenalty: 1.2,
    whyNoSweep: 'no search of the elections of replicas can end',
  }
