/**
 * Creates the network that a system specifies, for example in a compose file, with its subnet and fixed addresses. If
 * another run is using the subnet, we wait for that run to end. If anything else is using it, such as a copy of the
 * system started by hand, we pick another subnet, or fail if the system needs fixed addresses.
 */
import { type AddressRange, formatIpv4, parseCidr, parseIpv4, rangesOverlap } from '../../base/addresses.ts'
import { milliseconds, realClock, sleep } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { NetworkPlan } from '../../plugin/container.ts'
import type { Member } from '../../plugin/members.ts'
import type { ClusterRequest } from '../cluster.ts'
import { describeEngineError, type Engine } from '../shared/engine/engine.ts'
import { type Labels, labelKeys } from '../shared/engine/labels.ts'
import { createNetwork, createSubnet, isOverlapError, type Subnet } from './subnet.ts'

const betweenTriesMs = 1000

interface SubnetRequest {
  readonly name: string
  readonly labels: Labels
  readonly members: readonly Member[]
  readonly request: ClusterRequest
  readonly isOverlay: boolean
}

export const createRunNetwork = async (engine: Engine, asked: SubnetRequest): Promise<Subnet> => {
  const { name, labels, members, request, isOverlay } = asked
  const plan = request.system.network?.(members)
  const createAnySubnet = () =>
    createSubnet(engine, {
      name,
      labels,
      members: members.length,
      isOverlay,
      ipv4Only: plan !== undefined && !plan.ipv6,
    })
  if (plan?.ipv4Subnet === undefined) return createAnySubnet()
  const planned = describePlannedSubnet(name, { ...plan, ipv6: plan.ipv6 && !isOverlay }, members)
  const subnet = { ...planned, isOverlay }
  for (let isFirst = true; ; isFirst = false) {
    try {
      await createNetwork(engine, subnet, labels)
      return subnet
    } catch (error) {
      const reason = describeEngineError(error)
      if (!isOverlapError(reason))
        throw new EnvironmentError(`cannot create network ${name} on ${subnet.ipv4}: ${reason}`)
      const occupant = await findOverlappingNetwork(engine, subnet)
      if (occupant?.isRun !== true) {
        if (Object.keys(plan.fixed).length === 0) {
          request.progress(`subnet ${subnet.ipv4} is taken: the run has another one`)
          return createAnySubnet()
        }
        throw new EnvironmentError(
          `subnet ${subnet.ipv4}, which the system names, is taken by ${occupant?.name ?? 'this machine'}: ` +
            `stop what uses it (docker compose down)`,
        )
      }
      if (isFirst) request.progress(`subnet ${subnet.ipv4}: waiting for ${occupant.name} to end`)
      await sleep(realClock(), milliseconds(betweenTriesMs), request.signal)
    }
  }
}

/** Finds the network that overlaps a subnet. */
const findOverlappingNetwork = async (
  engine: Engine,
  { ipv4 }: Subnet,
): Promise<{ readonly name: string; readonly isRun: boolean } | undefined> => {
  const wanted = parseCidr(ipv4)!
  const occupant = (await engine.listNetworks()).find(({ IPAM }) =>
    (IPAM?.Config ?? []).some(({ Subnet }) => {
      const range = parseCidr(Subnet ?? '')
      return range !== undefined && rangesOverlap(range, wanted)
    }),
  )
  return (
    occupant && {
      name: `network ${occupant.Name}`,
      isRun: labelKeys.run in (occupant.Labels ?? {}),
    }
  )
}

/** Assigns each member its fixed address, or a free one if it has none. */
export const describePlannedSubnet = (name: string, plan: NetworkPlan, members: readonly Member[]): Subnet => {
  const { ipv4Subnet = '', ipv4Gateway, ipv6Subnet, fixed } = plan
  const range = parseCidr(ipv4Subnet)!
  const gateway = ipv4Gateway ?? formatIpv4(range.first + 1)
  const given = members.flatMap(({ name }) => fixed[name]?.ipv4 ?? [])
  const others = members.filter(({ name }) => fixed[name]?.ipv4 === undefined)
  const free = pickFreeAddresses(range, [gateway, ...given], others.length)
  const asked = ipv6Subnet?.split('/')[0]
  const own = `fd53:6368:${Math.floor(range.first / 65_536).toString(16)}:${(range.first % 65_536).toString(16)}::`
  const prefix = !plan.ipv6 ? undefined : asked?.endsWith('::') ? asked : own
  const addresses = members.map((member, n) => ({
    ipv4: fixed[member.name]?.ipv4 ?? free[others.indexOf(member)]!,
    ipv6: prefix === undefined ? undefined : (fixed[member.name]?.ipv6 ?? `${prefix}${(firstHost + n).toString(16)}`),
  }))
  return {
    name,
    ipv4: ipv4Subnet,
    ipv6: prefix === undefined ? undefined : prefix === asked ? ipv6Subnet : `${prefix}/64`,
    host: { ipv4: gateway, ipv6: prefix === undefined ? undefined : `${prefix}1` },
    addresses: (member) => addresses[member]!,
  }
}

/** Automatic addresses start at this host number, because compose files tend to assign the lower ones by hand. */
const firstHost = 101

/** Picks free addresses, starting at `firstHost` and wrapping around. @throws EnvironmentError if there are too few */
const pickFreeAddresses = (
  { first, last }: AddressRange,
  taken: readonly string[],
  count: number,
): readonly string[] => {
  const numbers = new Set(taken.map(parseIpv4))
  const free: string[] = []
  const hosts = last - first - 1
  for (let n = 0; n < hosts && free.length < count; n++) {
    const value = first + 1 + ((firstHost - 1 + n) % hosts)
    if (!numbers.has(value)) free.push(formatIpv4(value))
  }
  if (free.length === count) return free
  throw new EnvironmentError(`${count} nodes do not fit into ${formatIpv4(first)}–${formatIpv4(last)}`)
}
