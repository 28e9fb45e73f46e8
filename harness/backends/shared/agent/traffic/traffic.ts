/**
 * Shapes the links of a cluster, in the network namespaces of its nodes. Kinds of shaping can be combined, and
 * healed one by one. Loss and duplication are nftables rules, a rate limit is a queueing discipline, and held packets
 * wait in a netfilter queue. Delay, reordering and corruption use netem if the kernel has it, and otherwise the queue.
 */

import { createSerialQueue, succeeds } from '../../../../base/promises.ts'
import type { Link, Shaping, ShapingCount, Traffic } from '../../../../plugin/capabilities/traffic.ts'
import type { Agent } from '../agent.ts'
import { deleteTables } from '../nft.ts'
import { countBadChecksums, measureEchoes } from './echo.ts'
import type { AgentLookup } from './places.ts'
import {
  findEgressPoint,
  findIngressPoint,
  groupByNode,
  listIpAddresses,
  type NetworkMember,
  type ShapingPoint,
  type Topology,
} from './places.ts'
import {
  buildQueueCommand,
  clearQueue,
  type QueueCommand,
  type QueuedShaping,
  readQueueCounts,
  releaseQueue,
  setQueue,
} from './queue.ts'
import { listConnections, resetConnections } from './reset.ts'
import {
  deleteDuplicateTablesScript,
  duplicateTable,
  lossTable,
  nameCountingTable,
  parseCounts,
  renderCountingScript,
  renderDuplicateScript,
  renderLossScript,
} from './rules.ts'
import {
  clearShapingScript,
  clientsDevice,
  type LinkShape,
  needsClientsDevice,
  renderShapeScript,
  type ShapedLink,
} from './shaper.ts'

export const createNodeTraffic = (agentOf: AgentLookup, topology: Topology): Traffic => {
  const rules = shapeByRules(agentOf, topology)
  const queues = shapeByQueue(agentOf, topology)
  const disciplines = shapeByQdiscs(agentOf, topology)
  const counters = countByRules(agentOf, topology)
  let netem: Promise<boolean> | undefined
  const chooseShaper = async (kind: Shaping['kind']): Promise<Shaper> => {
    if (kind === 'loss' || kind === 'duplicate') return rules
    if (kind === 'rate') return disciplines
    // netem would replace the queueing discipline of a host's network card.
    if (kind === 'hold' || topology.scope) return queues
    netem ??= hasNetem(topology.members.map(agentOf))
    return (await netem) ? disciplines : queues
  }
  return {
    shape: async (links, shaping) => {
      await (await chooseShaper(shaping.kind)).set(links, shaping)
      await counters.set(links, shaping)
    },
    clear: async (kind) => {
      await (await chooseShaper(kind)).clear(kind)
      await counters.clear(kind)
    },
    countAffected: counters.count,
    counts: (kind) => (kind === 'hold' ? queues.counts(kind) : rules.counts(kind)),
    echo: (links, options) => measureEchoes(agentOf, topology, links, options),
    badChecksums: () => countBadChecksums(agentOf, topology),
    connections: (links) => listConnections(agentOf, topology, links),
    reset: (links) => resetConnections(agentOf, topology, links),
  }
}

interface Shaper {
  set(links: readonly Link[], shaping: Shaping): Promise<void>
  clear(kind: Shaping['kind']): Promise<void>
}

/** Tries netem on each host, in a namespace of its own. */
const hasNetem = (agents: readonly Agent[]): Promise<boolean> => {
  const argv = ['unshare', '-n', 'tc', 'qdisc', 'add', 'dev', 'lo', 'root', 'netem']
  return succeeds(Promise.all([...new Set(agents)].map((one) => one.run(argv))))
}

/** Runs `work` on all nodes concurrently, passing the links that are shaped at each node (possibly none). */
const onEach = async (
  { members }: Topology,
  places: readonly ShapingPoint[],
  work: (member: NetworkMember, localPoints: readonly ShapingPoint[]) => Promise<unknown>,
): Promise<void> => {
  const localPoints = groupByNode(places)
  await Promise.all(members.map((member) => work(member, localPoints.get(member) ?? [])))
}

type NftShaping = Extract<Shaping, { kind: 'loss' | 'duplicate' }>

const shapeByRules = (agentOf: AgentLookup, topology: Topology) => {
  const load = (member: NetworkMember, script: string): Promise<string> =>
    agentOf(member).runIn(member.pid, ['nft', '-f', '-'], script)
  const removal = (kind: NftShaping['kind']): string =>
    kind === 'loss' ? deleteTables([lossTable]) : deleteDuplicateTablesScript
  const buildScript = (shaping: NftShaping, member: NetworkMember, localPoints: readonly ShapingPoint[]): string => {
    if (localPoints.length === 0) return removal(shaping.kind)
    return shaping.kind === 'loss'
      ? renderLossScript(localPoints, shaping)
      : renderDuplicateScript(localPoints, member, shaping.percent)
  }
  return {
    set: (links: readonly Link[], shaping: NftShaping) =>
      onEach(topology, arrivalsOf(links, topology), (member, localPoints) =>
        load(member, buildScript(shaping, member, localPoints)),
      ),
    clear: (kind: NftShaping['kind']) => onEach(topology, [], (member) => load(member, removal(kind))),
    counts: async (kind: NftShaping['kind']): Promise<readonly ShapingCount[]> => {
      const listed = topology.members.map((member) =>
        agentOf(member).runIn(member.pid, ['nft', '-j', 'list', 'ruleset']),
      )
      const table = kind === 'loss' ? lossTable : duplicateTable
      return (await Promise.all(listed)).flatMap((json) => parseCounts(json, table))
    },
  }
}

/** Counts the system's own packets on shaped links. A user's hosts get no further rules, and so have no count. */
const countByRules = (agentOf: AgentLookup, topology: Topology) => {
  const counting = new Map<Shaping['kind'], readonly NetworkMember[]>()
  const nft = (member: NetworkMember, words: readonly string[], script?: string): Promise<string> =>
    agentOf(member).runIn(member.pid, ['nft', ...words], script)
  const tables = new Map<NetworkMember['name'], { readonly member: NetworkMember; readonly names: Set<string> }>()
  return {
    // The kernel drops all held packets when a chain is deleted, so the tables stay until the last shaping ends.
    clear: async (kind: Shaping['kind']): Promise<void> => {
      if (!counting.delete(kind) || counting.size > 0) return
      const all = [...tables.values()]
      tables.clear()
      await Promise.all(all.map(({ member, names }) => nft(member, ['-f', '-'], deleteTables([...names]))))
    },
    set: async (links: readonly Link[], { kind }: Shaping): Promise<void> => {
      if (topology.scope) return
      const points = [...groupByNode(arrivalsOf(links, topology))]
      counting.set(
        kind,
        points.map(([member]) => member),
      )
      for (const [member] of points)
        tables.getOrInsert(member.name, { member, names: new Set() }).names.add(nameCountingTable(kind))
      await Promise.all(points.map(([member, own]) => nft(member, ['-f', '-'], renderCountingScript(kind, own))))
    },
    count: async (kind: Shaping['kind']): Promise<number | undefined> => {
      const table = nameCountingTable(kind)
      const lists = counting.get(kind)?.map((member) => nft(member, ['-j', 'list', 'table', 'inet', table]))
      const counts = lists && (await Promise.all(lists)).flatMap((json) => parseCounts(json, table))
      return counts?.reduce((sum, { packets }) => sum + packets, 0)
    },
  }
}

const arrivalsOf = (links: readonly Link[], topology: Topology): readonly ShapingPoint[] =>
  links.map((link) => findIngressPoint(link, topology))

/** Returns a function that serializes work per node. */
const oneAtATimeOn = ({ members }: Topology) => {
  const turns = new Map(members.map((member) => [member, createSerialQueue()]))
  return <T>(member: NetworkMember, work: () => Promise<T>): Promise<T> => turns.get(member)!(work)
}

const shapeByQueue = (agentOf: AgentLookup, topology: Topology) => {
  const command: QueueCommand = (member, text) =>
    agentOf(member).runIn(member.pid, buildQueueCommand(member.pid, text, topology.scope))
  const inTurn = oneAtATimeOn(topology)
  // The pairs of node and shaping kind that this process has cleared. Clearing them again is skipped, because it is
  // slow and each partition does it several times. The first clear is never skipped: an earlier process may have left a
  // queue.
  const cleared = new Set<string>()
  const clear = (kind: QueuedShaping['kind'], member: NetworkMember) =>
    inTurn(member, async () => {
      if (cleared.has(`${member.name} ${kind}`)) return
      await clearQueue(command, member, kind)
      cleared.add(`${member.name} ${kind}`)
    })
  const set = (queued: QueuedShaping, member: NetworkMember, localPoints: readonly ShapingPoint[]) =>
    inTurn(member, () => {
      cleared.delete(`${member.name} ${queued.kind}`)
      return setQueue(command, member, localPoints, queued)
    })
  return {
    set: (links: readonly Link[], queued: QueuedShaping) =>
      onEach(topology, arrivalsOf(links, topology), (member, localPoints) =>
        localPoints.length === 0 ? clear(queued.kind, member) : set(queued, member, localPoints),
      ),
    clear: async (kind: QueuedShaping['kind']) => {
      // When a node's rules go, packets overtake those that are still in its queue. So all are released before that.
      const holding = topology.members.filter(({ name }) => kind === 'hold' && !cleared.has(`${name} hold`))
      await Promise.all(holding.map((member) => inTurn(member, () => releaseQueue(command, member))))
      await onEach(topology, [], (member) => clear(kind, member))
    },
    counts: async (kind: QueuedShaping['kind']): Promise<readonly ShapingCount[]> => {
      const counted = topology.members.map(async (member) => {
        const counts = await readQueueCounts(command, member, kind)
        return linksAt(member, topology).flatMap(({ link, direction, addresses }) => {
          const found = listIpAddresses(addresses).flatMap((address) => counts.get(`${direction}:${address}`) ?? [])
          const sum = (what: 'packets' | 'touched') => found.reduce((total, count) => total + count[what], 0)
          const total = { link, packets: sum('packets'), touched: sum('touched') }
          return found.length === 0 ? [] : [total]
        })
      })
      return (await Promise.all(counted)).flat()
    },
  }
}

/** Every link that can be shaped at this node. */
const linksAt = (member: NetworkMember, topology: Topology): readonly ShapingPoint[] => {
  const peers = topology.members.filter((peer) => peer !== member).map(({ name }) => name)
  return [
    ...[...peers, 'clients'].map((from) => findIngressPoint({ from, to: member.name }, topology)),
    findIngressPoint({ from: member.name, to: 'clients' }, topology),
  ]
}

type QdiscShaping = Extract<Shaping, { kind: 'rate' | 'delay' | 'reorder' | 'corrupt' }>

/**
 * Shapes links with tc qdiscs. All kinds share one qdisc tree per node, so each change rebuilds the tree from the
 * active kinds.
 */
const shapeByQdiscs = (agentOf: AgentLookup, topology: Topology) => {
  const inTurn = oneAtATimeOn(topology)
  const shapings = new Map<string, { places: readonly ShapingPoint[]; shaping: QdiscShaping }>()
  const shapesAt = (member: NetworkMember): readonly ShapedLink[] => {
    const links = new Map<string, { place: ShapingPoint; shape: LinkShape }>()
    for (const { places, shaping } of shapings.values())
      for (const place of groupByNode(places).get(member) ?? []) {
        const key = `${place.direction} ${place.peer}`
        const part = shaping.kind === 'rate' ? { rateKbitS: shaping.kbitS } : { [shaping.kind]: shaping }
        links.set(key, { place, shape: { ...links.get(key)?.shape, ...part } })
      }
    return [...links.values()]
  }
  /** Replaces a node's qdisc tree. Packets that are queued in it are lost. */
  const rebuild = (member: NetworkMember): Promise<string> => {
    const links = shapesAt(member)
    const device = needsClientsDevice(links)
      ? `ip link add ${clientsDevice} type ifb && ip link set ${clientsDevice} up && `
      : ''
    const command = `${clearShapingScript}; ${links.length === 0 ? 'true' : `${device}tc -batch -`}`
    return agentOf(member).runIn(member.pid, ['sh', '-c', command], renderShapeScript(links))
  }
  const rebuildAt = async (places: readonly ShapingPoint[]): Promise<void> => {
    const members = [...groupByNode(places).keys()]
    await Promise.all(members.map((member) => inTurn(member, () => rebuild(member))))
  }
  return {
    set: (links: readonly Link[], shaping: QdiscShaping): Promise<void> => {
      const places = links.map((link) => findEgressPoint(link, topology))
      const before = shapings.get(shaping.kind)?.places ?? []
      shapings.set(shaping.kind, { places, shaping })
      return rebuildAt([...before, ...places])
    },
    clear: async (kind: QdiscShaping['kind']): Promise<void> => {
      const before = shapings.get(kind)?.places
      shapings.delete(kind)
      // If this process has shaped nothing, remove the trees of all nodes, because an earlier process may have left
      // them.
      if (before !== undefined || shapings.size === 0) await rebuildAt(before ?? linksOfAll(topology))
    },
  }
}

const linksOfAll = (topology: Topology): readonly ShapingPoint[] =>
  topology.members.flatMap((member) => linksAt(member, topology).filter(({ at }) => at === member))
