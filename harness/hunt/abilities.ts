/** Finds out which faults a hunt of a real system can draw. */
import type { ClusterName } from '../../results/run-parameters.ts'
import { dockerCluster } from '../cluster/docker/docker.ts'
import { defaultsOf } from '../define.ts'
import { abilities } from '../plugin/capabilities/abilities.ts'
import type { Member } from '../plugin/members.ts'
import type { System } from '../plugin/system.ts'
import type { ResolvedSystem } from '../user-systems/resolve.ts'

/**
 * What faults can use with this system on this backend.
 * @param hasFaults whether the user has named the faults, which may then be unusual ones
 * @param ofWorkers the abilities of a queue's workers, which count instead of this machine's
 */
export const findAbilities = async (
  { system, cluster: own }: ResolvedSystem,
  cluster: ClusterName,
  hasFaults: boolean,
  ofWorkers?: readonly string[],
): Promise<readonly string[]> => {
  if (own !== undefined) return hasFaults ? own.abilities : own.usualAbilities
  const support = cluster === 'vm' || ofWorkers ? [] : await dockerCluster.support()
  const lacking = support.flatMap(({ name, state }) => (state === 'ok' ? [] : [name]))
  if (!hasData(system)) lacking.push('files', 'volume', 'disk-rate')
  return (ofWorkers ?? Object.keys(abilities)).filter((ability) => !lacking.includes(ability))
}

/** Whether every node has a data folder, which disk faults need. */
const hasData = (system: System): boolean => {
  // An address reserved for documentation: nothing starts here.
  const toPeer = (member: Member) => ({ ...member, address: '192.0.2.1' })
  const own = system.members(system.sizes.default).map(toPeer)
  const peers = [...own, ...(system.helpers ?? []).map(toPeer)]
  const options = defaultsOf(system.options)
  return own.every((peer) => system.spec(peer, peers, options).dataFolder !== undefined)
}
