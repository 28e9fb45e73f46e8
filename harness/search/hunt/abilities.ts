/** Determines which faults a hunt can inject into a real system. */
import type { ClusterName } from '../../../results/run-parameters.ts'
import type { ClusterRequest, SupportCheck } from '../../backends/cluster.ts'
import { dockerCluster } from '../../backends/docker/docker.ts'
import { requireAbilities, serverAbilities } from '../../backends/lockstep/servers/support.ts'
import type { Catalog } from '../../base/catalog.ts'
import { collectDefaults } from '../../base/define.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { abilities } from '../../plugin/capabilities/abilities.ts'
import type { Member } from '../../plugin/members.ts'
import type { System } from '../../plugin/system.ts'
import type { ResolvedSystem } from '../../targets/resolve.ts'

/**
 * The abilities that faults can use with this system on this backend.
 * @param faults the faults that the user has named; if given, rarely used abilities count too
 * @param ofWorkers the abilities of a queue's workers, which replace those of this host
 * @throws EnvironmentError if this host cannot inject a named fault
 */
export const findAbilities = async (
  { system, cluster: own, catalog }: ResolvedSystem,
  {
    cluster,
    faults,
  }: { readonly cluster: ClusterName; readonly faults?: readonly string[] | undefined },
  context: Pick<ClusterRequest, 'progress' | 'signal'>,
  ofWorkers?: readonly string[],
): Promise<readonly string[]> => {
  if (own !== undefined) return faults !== undefined ? own.abilities : own.usualAbilities
  if (cluster === 'lockstep') {
    const needsOf = (name: string) => catalog.faults.get(name)?.needs ?? []
    requireAbilities(Object.fromEntries((faults ?? []).map((name) => [name, needsOf(name)])))
    return serverAbilities.filter(
      (one) => hasData(system) || (one !== 'volume' && one !== 'disk-rate'),
    )
  }
  const refused = faults?.find((name) => catalog.faults.get(name)?.needs.includes('breakpoint'))
  if (refused !== undefined) throw new EnvironmentError(`fault ${refused} needs --cluster lockstep`)
  const support = cluster === 'vm' || ofWorkers ? [] : await dockerCluster.support(context)
  for (const line of describeSkippedFaults(support, catalog, faults)) context.progress(line)
  const lacking = support.flatMap(({ name, state }) => (state === 'ok' ? [] : [name]))
  lacking.push('breakpoint')
  if (!hasData(system)) lacking.push('files', 'volume', 'disk-rate')
  return (ofWorkers ?? Object.keys(abilities)).filter((ability) => !lacking.includes(ability))
}

/**
 * Lists the faults that a hunt skips, with one line for each ability that the container engine lacks.
 * @throws EnvironmentError if the user has named a skipped fault, or if no run can start
 */
export const describeSkippedFaults = (
  support: readonly SupportCheck[],
  { faults }: Pick<Catalog, 'faults'>,
  named: readonly string[] | undefined,
): readonly string[] =>
  support.flatMap(({ name, state, says }) => {
    if (state === 'missing') throw new EnvironmentError(says)
    if (state === 'ok') return []
    const needing = [...faults].flatMap(([fault, { needs }]) =>
      needs.some((need) => need === name) ? [fault] : [],
    )
    const refused = needing.find((fault) => named?.includes(fault))
    if (refused !== undefined) throw new EnvironmentError(`fault ${refused} is ${says}`)
    return named === undefined && needing.length > 0
      ? [`leaving out ${needing.join(', ')}; ${says}`]
      : []
  })

/** Whether every node has a data folder, which disk faults need. */
const hasData = (system: System): boolean => {
  // Use a placeholder address (RFC 5737), because no node is started here.
  const toPeer = (member: Member) => ({ ...member, address: '192.0.2.1' })
  const own = system.members(system.sizes.default).map(toPeer)
  const peers = [...own, ...(system.helpers ?? []).map(toPeer)]
  const options = collectDefaults(system.options)
  return own.every((peer) => system.spec(peer, peers, options).dataFolder !== undefined)
}
