/**
 * Shapes the links of a Docker cluster, in the network namespaces of its nodes. Kinds of shaping can be combined, and healed
 * one by one. Loss and duplication are nftables rules, a rate limit is a queueing discipline, and held packets wait in a
 * netfilter queue. Delay, reordering and corruption use netem if the kernel has it, and otherwise the queue.
 */
import type { Link, Shaping, ShapingCount, Traffic } from '../../../plugin/capabilities/traffic.ts'
import { oneAtATime, succeeds } from '../../../promises.ts'
import type { Agent } from '../agent.ts'
import { deleteTables } from '../nft.ts'
import { badChecksums, echo } from './echo.ts'
import type { AgentOf } from './places.ts'
import {
  addressesIn,
  arrivalOf,
  byNode,
  departureOf,
  type NetworkMember,
  type ShapingPoint,
  type Topology,
} from './places.ts'
import { clearQueue, type Queued, queueCounts, setQueue } from './queue.ts'
import { connections, reset } from './reset.ts'
import {
  deleteDuplicateTablesScript,
  duplicateScript,
  duplicateTable,
  lossScript,
  lossTable,
  parseCounts,
} from './rules.ts'
import {
  clientsDevice,
  type LinkShape,
  needsClientsDevice,
  type ShapedLink,
  shapeScript,
  unshapeScript,
} from './shaper.ts'

export const nodeTraffic = (agentOf: AgentOf, ends: Topology): Traffic => {
  const rules = shapeByRules(agentOf, ends)
  const queues = shapeByQueue(agentOf, ends)
  const disciplines = shapeByDisciplines(agentOf, ends)
  let netem: Promise<boolean> | undefined
  const shaperOf = async (kind: Shaping['kind']): Promise<Shaper> => {
    if (kind === 'loss' || kind === 'duplicate') return rules
    if (kind === 'rate') return disciplines
    if (kind === 'hold') return queues
    netem ??= hasNetem(ends.members.map(agentOf))
    return (await netem) ? disciplines : queues
  }
  return {
    shape: async (links, shaping) => (await shaperOf(shaping.kind)).set(links, shaping),
    clear: async (kind) => (await shaperOf(kind)).clear(kind),
    counts: (kind) => (kind === 'hold' ? queues.counts(kind) : rules.counts(kind)),
    echo: (links, options) => echo(agentOf, ends, links, options),
    badChecksums: () => badChecksums(agentOf, ends),
    connections: (links) => connections(agentOf, ends, links),
    reset: (links) => reset(agentOf, ends, links),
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
  work: (member: NetworkMember, there: readonly ShapingPoint[]) => Promise<unknown>,
): Promise<void> => {
  const there = byNode(places)
  await Promise.all(members.map((member) => work(member, there.get(member) ?? [])))
}

type Ruled = Extract<Shaping, { kind: 'loss' | 'duplicate' }>

const shapeByRules = (agentOf: AgentOf, ends: Topology) => {
  const load = (member: NetworkMember, script: string): Promise<string> =>
    agentOf(member).runIn(member.pid, ['nft', '-f', '-'], script)
  const removal = (kind: Ruled['kind']): string =>
    kind === 'loss' ? deleteTables([lossTable]) : deleteDuplicateTablesScript
  const scriptOf = (
    shaping: Ruled,
    member: NetworkMember,
    there: readonly ShapingPoint[],
  ): string => {
    if (there.length === 0) return removal(shaping.kind)
    return shaping.kind === 'loss'
      ? lossScript(there, shaping)
      : duplicateScript(there, member, shaping.percent)
  }
  return {
    set: (links: readonly Link[], shaping: Ruled) =>
      onEach(ends, arrivalsOf(links, ends), (member, there) =>
        load(member, scriptOf(shaping, member, there)),
      ),
    clear: (kind: Ruled['kind']) => onEach(ends, [], (member) => load(member, removal(kind))),
    counts: async (kind: Ruled['kind']): Promise<readonly ShapingCount[]> => {
      const listed = ends.members.map((member) =>
        agentOf(member).runIn(member.pid, ['nft', '-j', 'list', 'ruleset']),
      )
      const table = kind === 'loss' ? lossTable : duplicateTable
      return (await Promise.all(listed)).flatMap((json) => parseCounts(json, table))
    },
  }
}

const arrivalsOf = (links: readonly Link[], ends: Topology): readonly ShapingPoint[] =>
  links.map((link) => arrivalOf(link, ends))

/** Returns a function that serializes work per node. */
const oneAtATimeOn = ({ members }: Topology) => {
  const turns = new Map(members.map((member) => [member, oneAtATime()]))
  return <T>(member: NetworkMember, work: () => Promise<T>): Promise<T> => turns.get(member)!(work)
}

const shapeByQueue = (agentOf: AgentOf, ends: Topology) => {
  const inTurn = oneAtATimeOn(ends)
  // The pairs of node and shaping kind that this process has cleared. Clearing them again is skipped, because it is slow and
  // each partition does it several times. The first clear is never skipped: an earlier process may have left a queue.
  const cleared = new Set<string>()
  const clear = (kind: Queued['kind'], member: NetworkMember) =>
    inTurn(member, async () => {
      if (cleared.has(`${member.name} ${kind}`)) return
      await clearQueue(agentOf, member, kind)
      cleared.add(`${member.name} ${kind}`)
    })
  const set = (queued: Queued, member: NetworkMember, there: readonly ShapingPoint[]) =>
    inTurn(member, () => {
      cleared.delete(`${member.name} ${queued.kind}`)
      return setQueue(agentOf, member, there, queued)
    })
  return {
    set: (links: readonly Link[], queued: Queued) =>
      onEach(ends, arrivalsOf(links, ends), (member, there) =>
        there.length === 0 ? clear(queued.kind, member) : set(queued, member, there),
      ),
    clear: (kind: Queued['kind']) => onEach(ends, [], (member) => clear(kind, member)),
    counts: async (kind: Queued['kind']): Promise<readonly ShapingCount[]> => {
      const counted = ends.members.map(async (member) => {
        const counts = await queueCounts(agentOf, member, kind)
        return linksAt(member, ends).flatMap(({ link, direction, addresses }) => {
          const found = addressesIn(addresses).flatMap(
            (address) => counts.get(`${direction}:${address}`) ?? [],
          )
          const sum = (what: 'packets' | 'touched') =>
            found.reduce((total, count) => total + count[what], 0)
          const total = { link, packets: sum('packets'), touched: sum('touched') }
          return found.length === 0 ? [] : [total]
        })
      })
      return (await Promise.all(counted)).flat()
    },
  }
}

/** Every link that can be shaped at this node. */
const linksAt = (member: NetworkMember, ends: Topology): readonly ShapingPoint[] => {
  const peers = ends.members.filter((peer) => peer !== member).map(({ name }) => name)
  return [
    ...[...peers, 'clients'].map((from) => arrivalOf({ from, to: member.name }, ends)),
    arrivalOf({ from: member.name, to: 'clients' }, ends),
  ]
}

type Disciplined = Extract<Shaping, { kind: 'rate' | 'delay' | 'reorder' | 'corrupt' }>

/** Shapes links with tc qdiscs. All kinds share one qdisc tree per node, so each change rebuilds the tree from the active kinds. */
const shapeByDisciplines = (agentOf: AgentOf, ends: Topology) => {
  const inTurn = oneAtATimeOn(ends)
  const shapings = new Map<string, { places: readonly ShapingPoint[]; shaping: Disciplined }>()
  const shapesAt = (member: NetworkMember): readonly ShapedLink[] => {
    const links = new Map<string, { place: ShapingPoint; shape: LinkShape }>()
    for (const { places, shaping } of shapings.values())
      for (const place of byNode(places).get(member) ?? []) {
        const key = `${place.direction} ${place.peer}`
        const part =
          shaping.kind === 'rate' ? { rateKbitS: shaping.kbitS } : { [shaping.kind]: shaping }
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
    const command = `${unshapeScript}; ${links.length === 0 ? 'true' : `${device}tc -batch -`}`
    return agentOf(member).runIn(member.pid, ['sh', '-c', command], shapeScript(links))
  }
  const rebuildAt = async (places: readonly ShapingPoint[]): Promise<void> => {
    const members = [...byNode(places).keys()]
    await Promise.all(members.map((member) => inTurn(member, () => rebuild(member))))
  }
  return {
    set: (links: readonly Link[], shaping: Disciplined): Promise<void> => {
      const places = links.map((link) => departureOf(link, ends))
      const before = shapings.get(shaping.kind)?.places ?? []
      shapings.set(shaping.kind, { places, shaping })
      return rebuildAt([...before, ...places])
    },
    clear: async (kind: Disciplined['kind']): Promise<void> => {
      const before = shapings.get(kind)?.places
      shapings.delete(kind)
      // If this process has shaped nothing, remove the trees of all nodes, because an earlier process may have left them.
      if (before !== undefined || shapings.size === 0) await rebuildAt(before ?? linksOfAll(ends))
    },
  }
}

const linksOfAll = (ends: Topology): readonly ShapingPoint[] =>
  ends.members.flatMap((member) => linksAt(member, ends).filter(({ at }) => at === member))
