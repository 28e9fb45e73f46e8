/**
 * Implements partitions as nftables rules in the nodes' network namespaces. The receiver drops packets by source
 * address, so the sender gets no error. Packets to clients are dropped by the sender instead, because we install no
 * rules on the host.
 */
import { createSocket } from 'node:dgram'
import { milliseconds, realClock, sleep } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { Grudge, LinkProbe, Network } from '../../../plugin/capabilities/network.ts'
import { CLIENTS } from '../../../plugin/capabilities/traffic.ts'
import type { Addresses, PortScope } from './addresses.ts'
import {
  deleteTables,
  grudgeTable,
  type ProbeCounts,
  parseCounters,
  parseProbeCounts,
  probePort,
  probeTable,
  renderGrudgeScript,
  renderProbeScript,
} from './nft.ts'
import { buildProgramCommand } from './programs.ts'
import type { AgentLookup } from './traffic/places.ts'
import { listIpAddresses, type NetworkMember, type Topology } from './traffic/places.ts'

/** How long to wait after each round of probes. All probes are resent as long as any is missing. */
const probeWaitsMs = [5, 10, 20, 40, 80]
/** Real hosts may be far apart. */
const longProbeWaitsMs = [...probeWaitsMs, 160, 320, 640]

export const createNodeNetwork = (agentOf: AgentLookup, endpoints: Topology): Network => {
  const { members, host, scope } = endpoints
  const known = new Map<string, Addresses>([
    ...members.map(({ name, addresses }) => [name, addresses] as const),
    [CLIENTS, host],
  ])
  const addressesOf = (name: string): Addresses => {
    const addresses = known.get(name)
    if (addresses === undefined) throw new EnvironmentError(`the partition names ${name}: no such node`)
    return addresses
  }
  const onEach = <T>(work: (member: NetworkMember) => Promise<T>): Promise<T[]> => Promise.all(members.map(work))
  const nft = (member: NetworkMember, script: string): Promise<string> =>
    agentOf(member).runIn(member.pid, ['nft', '-f', '-'], script)

  return {
    setGrudge: async (grudge) => {
      Object.keys(grudge).forEach(addressesOf)
      Object.values(grudge).flat().forEach(addressesOf)
      await onEach((member) => nft(member, buildGrudgeScript(grudge, member, addressesOf, scope)))
    },
    clear: async () => {
      await onEach((member) => nft(member, deleteTables([grudgeTable, probeTable])))
    },
    countDropped: async () => {
      const tables = await onEach((member) =>
        agentOf(member).runIn(member.pid, ['nft', '-j', 'list', 'table', 'inet', grudgeTable]),
      )
      return tables.flatMap(parseCounters).reduce((sum, { packets }) => sum + packets, 0)
    },
    probe: async () => {
      const peersOf = (member: NetworkMember) => members.filter((peer) => peer !== member)
      const clients = { [CLIENTS]: host }
      await onEach((member) =>
        nft(member, renderProbeScript({ ...addressesByName(peersOf(member)), ...clients }, clients, scope)),
      )
      try {
        const counts = await exchangeProbes(agentOf, endpoints)
        return classifyLinks(members, counts)
      } finally {
        await onEach((member) => nft(member, deleteTables([probeTable])))
      }
    },
  }
}

const buildGrudgeScript = (
  grudge: Grudge,
  { name }: NetworkMember,
  addressesOf: (name: string) => Addresses,
  scope: PortScope | undefined,
): string => {
  const senders = (grudge[name] ?? []).filter((sender) => sender !== name)
  const isCutFromClients = grudge[CLIENTS]?.includes(name) ?? false
  return renderGrudgeScript(senders.map(addressesOf), isCutFromClients ? [addressesOf(CLIENTS)] : [], scope)
}

const addressesByName = (members: readonly NetworkMember[]): Readonly<Record<string, Addresses>> =>
  Object.fromEntries(members.map((member) => [member.name, member.addresses]))

type CountsByNode = ReadonlyMap<string, readonly ProbeCounts[]>

/** Sends probes over every link until all have arrived or the retries run out. */
const exchangeProbes = async (agentOf: AgentLookup, endpoints: Topology): Promise<CountsByNode> => {
  const { members, host, scope } = endpoints
  const sendDatagrams = () =>
    Promise.all([
      ...members.map((member) => {
        const peers = members.filter((peer) => peer !== member)
        return send(agentOf, member, [...peers.map(({ addresses }) => addresses), host])
      }),
      sendAsClient(endpoints),
    ])
  let counts: CountsByNode = new Map()
  for (const waitMs of scope ? longProbeWaitsMs : probeWaitsMs) {
    await (scope ? scope.sendProbes() : sendDatagrams())
    // A short wait is enough: a packet takes microseconds, plus a neighbour look-up the first time.
    await sleep(realClock(), milliseconds(waitMs))
    counts = new Map(
      await Promise.all(members.map(async (member) => [member.name, await readCounts(agentOf, member)] as const)),
    )
    if ([...counts.values()].flat().every(({ arrived }) => arrived > 0)) break
  }
  return counts
}

const readCounts = async (agentOf: AgentLookup, member: NetworkMember) =>
  parseProbeCounts(await agentOf(member).runIn(member.pid, ['nft', '-j', 'list', 'table', 'inet', probeTable]))

const send = (agentOf: AgentLookup, from: NetworkMember, endpoints: readonly Addresses[]) =>
  agentOf(from).runIn(
    from.pid,
    buildProgramCommand('shared/agent/traffic/send-probes.pl', [probePort, ...endpoints.flatMap(listIpAddresses)]),
  )

/** Sends probes along the clients' route: directly, or through the tunnel. */
const sendAsClient = async ({ members, tunnel }: Topology): Promise<void> => {
  const addresses = members.flatMap((member) => listIpAddresses(member.addresses))
  if (tunnel) return tunnel.sendDatagrams(addresses.map((host) => ({ host, port: probePort })))
  await Promise.all(
    addresses.map(
      (address) =>
        new Promise<void>((resolve) => {
          const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
          // Ignore send errors: the probe then does not arrive, and the link is reported as dropped.
          const finish = (): void => {
            socket.close()
            resolve()
          }
          socket.once('error', finish)
          socket.send('schism', probePort, address, finish)
        }),
    ),
  )
}

/**
 * Turns the probe counts into a result for each link: `delivered` if a probe got past the drop rules, or else
 * `dropped`.
 * @throws EnvironmentError if IPv4 and IPv6 probes both reached the rules but had different outcomes
 */
const classifyLinks = (members: readonly NetworkMember[], counts: CountsByNode): readonly LinkProbe[] => {
  const probeOf = (from: string, to: string): LinkProbe => {
    const [at, peer, direction] = to === CLIENTS ? [from, to, 'out'] : [to, from, 'in']
    const seen = (counts.get(at) ?? []).filter(
      (count) => count.direction === direction && count.peer === peer && count.arrived > 0,
    )
    const passed = seen.filter((count) => count.passed > 0)
    if (passed.length > 0 && passed.length < seen.length)
      throw new EnvironmentError(`the link ${from} → ${to} passes one IP family and not the other`)
    return { from, to, outcome: passed.length > 0 ? 'delivered' : 'dropped' }
  }
  return members.flatMap((to) => [
    ...members.filter((from) => from !== to).map((from) => probeOf(from.name, to.name)),
    probeOf(CLIENTS, to.name),
    probeOf(to.name, CLIENTS),
  ])
}
