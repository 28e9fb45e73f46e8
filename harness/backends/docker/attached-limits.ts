/** Explains why a fault cannot be injected, or could not be healed, on containers that another program has started. */
import type { ContainerInspectInfo } from 'dockerode'
import { type Ability, SUPERVISOR_ABILITIES } from '../../plugin/capabilities/abilities.ts'
import type { Fault } from '../../plugin/fault.ts'
import { UNLIMITED_BYTES } from './resources.ts'

export interface InspectedContainer {
  readonly name: string
  readonly info: ContainerInspectInfo
}

/** A fault with all the abilities that its plan needs. */
export interface PlannedFault extends Pick<Fault, 'acts' | 'harm'> {
  readonly name: string
  readonly needs: readonly Ability[]
}

const START_CLUSTER_ADVICE = 'start the containers with startCluster instead'

/**
 * Returns the reason why a fault cannot be injected into these containers, or undefined if it can.
 * @param active the faults that are injected and not yet healed
 */
export const whyCannotInject = (
  fault: PlannedFault,
  active: readonly PlannedFault[],
  containers: readonly InspectedContainer[],
): string | undefined => {
  if (needsAny(fault, ...SUPERVISOR_ABILITIES)) return 'it needs virtual time'
  if (needsAny(fault, 'files', 'volume', 'disk-rate') || fault.harm === 'deletes-data')
    return `schism touches only data in volumes that it has created; ${START_CLUSTER_ADVICE}`
  if (needsAny(fault, 'membership', 'spare', 'versions'))
    return `schism does not know which system runs in these containers; ${START_CLUSTER_ADVICE}`
  const clash = active.find((other) => losesRules(fault, other) || losesRules(other, fault))
  if (clash !== undefined) return `a container loses its network rules when it ends, so heal ${clash.name} first`
  const reasons = containers.flatMap(({ name, info }) => {
    const reason = findOwnObstacle(fault, info)
    return reason === undefined ? [] : [`${name} ${reason}`]
  })
  return reasons[0] ?? (fault.acts === 'links' ? findNetworkObstacle(containers) : undefined)
}

const needsAny = ({ needs }: PlannedFault, ...abilities: readonly Ability[]): boolean =>
  abilities.some((ability) => needs.includes(ability))

const endsContainers = (fault: PlannedFault): boolean =>
  needsAny(fault, 'processes') && !needsAny(fault, 'freezer', 'signals', 'cpu', 'fds')

const losesRules = (one: PlannedFault, other: PlannedFault): boolean => one.acts === 'links' && endsContainers(other)

const findOwnObstacle = (fault: PlannedFault, { HostConfig: config }: ContainerInspectInfo): string | undefined => {
  const { AutoRemove, PidMode, NanoCpus = 0, CpuQuota = 0, Memory = 0 } = config
  if (AutoRemove && endsContainers(fault)) return 'was started with --rm, so the engine would remove it when it ends'
  if (PidMode && (needsAny(fault, 'clock', 'fds') || needsAny(fault, 'signals', 'freezer')))
    return `shares its process IDs (${PidMode}), so the fault would reach other processes`
  if (needsAny(fault, 'cpu') && (NanoCpus > 0 || CpuQuota > 0))
    return 'has a CPU limit of its own, which healing would remove'
  if (needsAny(fault, 'memory') && Memory > 0 && Memory < UNLIMITED_BYTES)
    return 'has a memory limit of its own, which healing would remove'
  return undefined
}

/**
 * Network faults need all containers on the same single network. The rules match one address per container, so traffic
 * over a second network would bypass a partition.
 */
const findNetworkObstacle = (containers: readonly InspectedContainer[]): string | undefined => {
  const attachments = containers.map(({ name, info }) => ({
    name,
    info,
    networks: listNetworks(info),
  }))
  const first = attachments[0]
  for (const { name, info, networks } of attachments) {
    if (!info.State.Running) return `${name} does not run, so it has no network`
    if (networks.length === 0) return `${name} has no address of its own (network mode ${info.HostConfig.NetworkMode})`
    if (networks.length > 1) return `${name} is on the networks ${networks.join(', ')}; expected exactly one`
    if (networks[0] !== first!.networks[0])
      return `${name} is on the network ${networks[0]}, ${first!.name} on ${first!.networks[0]}; expected the same one`
  }
  return undefined
}

/** The networks in which a container has an address now. */
export const listNetworks = ({ NetworkSettings }: ContainerInspectInfo): readonly string[] =>
  Object.entries(NetworkSettings.Networks ?? {}).flatMap(([name, { IPAddress }]) => (IPAddress ? [name] : []))
