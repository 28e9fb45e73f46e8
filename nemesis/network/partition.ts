/**
 * Partitions the network. The receiver's kernel drops the packets, so connections hang, as they do when a switch fails,
 * rather than being refused. Clients can still reach every node, except with the shape `clients`. Isolating a single
 * node, especially the leader, exposes most partition bugs (Alquraan et al., OSDI 2018), so generated plans try that
 * first and then Jepsen's other shapes. With `hold`, packets are queued and delivered on healing, so stale messages
 * reach a new leader.
 *
 * Helpers count as nodes, so an isolated worker also loses its database. A plan may name a role or a service wherever
 * it can name a node.
 */

import { z } from 'zod'
import {
  CLIENTS,
  type Cluster,
  type ClusterWith,
  defineFault,
  type Evidence,
  expandNames,
  type Grudge,
  type Link,
  listEndpoints,
  type Member,
  type Random,
  resolveTargets,
  type Topology,
  targets,
  unknownEndpoints,
  unknownTargets,
} from '../../harness/index.ts'
import { listNodeNames } from '../shared/nodes.ts'
import { explainIdleLinks, separateHelperContainers } from './links.ts'
import { measureRoundTrips } from './round-trips.ts'

const names = z.array(z.string()).min(1).readonly()

const schema = z.discriminatedUnion('shape', [
  /** Separates the targets from all other nodes. With `hold`, the blocked packets are delivered on healing. */
  z.strictObject({ shape: z.literal('isolate'), targets, hold: z.literal(true).exactOptional() }),
  /** Isolates each target from every other node, including the other targets. */
  z.strictObject({ shape: z.literal('apart'), targets }),
  /** A one-way partition that drops packets to the targets (`deaf`) or from the targets (`mute`). */
  z.strictObject({ shape: z.enum(['deaf', 'mute']), targets }),
  /** Separates two sides. A node on neither side can reach both. */
  z.strictObject({ shape: z.literal('halves'), left: names, right: names }),
  /**
   * Like `halves`, with random sides chosen at injection time: two halves, or under a third of the nodes against the
   * rest.
   */
  z.strictObject({ shape: z.enum(['random-halves', 'minority-third']) }),
  /** Separates two sides, but `middle` can still reach both. */
  z.strictObject({ shape: z.literal('bridge'), left: names, middle: z.string(), right: names }),
  /**
   * Arranges the nodes in a ring in this order. Each node can reach only its nearest neighbours, so every node sees a
   * different majority.
   */
  z.strictObject({ shape: z.literal('majorities-ring'), order: names }),
  /** Cuts the targets off from clients, but not from other nodes. */
  z.strictObject({ shape: z.literal('clients'), targets }),
  /** Cuts a single link, in both directions unless `way` is `one`. */
  z.strictObject({
    shape: z.literal('link'),
    from: z.string(),
    to: z.string(),
    way: z.enum(['one', 'both']).exactOptional(),
  }),
])
export type PartitionPlan = z.infer<typeof schema>

/**
 * The record of an injected partition: `grudge` lists the links that drop packets, and `held` the links that queue
 * them.
 */
type InstalledPartition = {
  readonly shape: string
  readonly grudge: Grudge
  readonly held?: readonly Link[]
}

export default defineFault<PartitionPlan, InstalledPartition, 'partition'>({
  summary: 'partitions the network: isolates nodes, splits the cluster, cuts single or one-way links',
  aliases: ['network-partition'],
  schema,
  unknownNodes: (plan, topology) =>
    'targets' in plan ? unknownTargets(plan.targets, topology) : unknownEndpoints(listNames(plan), topology),
  planAt: (place, topology): PartitionPlan => {
    if ('name' in place) {
      const sides = separateHelperContainers(place.name, topology)
      return sides ? { shape: 'halves', ...sides } : { shape: 'isolate', targets: place.targets }
    }
    const { from, to, isOneWay } = place
    if (!isOneWay && [from, to].includes(CLIENTS)) return { shape: 'clients', targets: [from === CLIENTS ? to : from] }
    return { shape: 'link', from, to, way: isOneWay ? 'one' : 'both' }
  },
  refuses: (plan, topology) => {
    if (plan.shape === 'link' && plan.from === plan.to) return 'no link leads from a node to itself'
    return listEndpoints(topology).length === 1 && plan.shape !== 'clients'
      ? 'a single node only has links with clients: set "shape": "clients"'
      : undefined
  },
  needs: ['partition'],
  needsFor: (plan) => (plan.shape === 'isolate' && plan.hold ? ['hold'] : []),
  acts: 'links',
  weight: 12,
  replaces: true,
  evidence: 'a probe packet over every directed link, counted by the receiving kernel',
  plan,
  async inject(cluster, plan) {
    const ends = listEndpoints(cluster)
    const all = ends.map(({ name }) => name)
    const resolved = await resolvePlan(cluster, plan)
    const grudge = computeGrudge(resolved, all, ends)
    const hit = 'targets' in resolved ? listTargets(resolved) : Object.keys(grudge)
    const targets = all.filter((name) => hit.includes(name))
    if (resolved.shape !== 'isolate' || resolved.hold !== true) {
      // Also release queued packets, in case this partition replaces one with `hold`.
      await Promise.all([cluster.network.setGrudge(grudge), cluster.traffic?.clear('hold')])
      return { targets, done: { ...resolved, grudge } }
    }
    const held = Object.entries(grudge).flatMap(([to, senders]) => senders.map((from) => ({ from, to })))
    await Promise.all([cluster.network.clear(), requireTraffic(cluster).traffic.shape(held, { kind: 'hold' })])
    return { targets, done: { ...resolved, grudge: {}, held } }
  },
  async observe(cluster, { done: { held, grudge } }) {
    if (held !== undefined) return checkHeld(requireTraffic(cluster), held)
    const evidence = await checkCuts(cluster, grudge)
    if (cutsLinks(grudge)) return evidence
    return { ...evidence, summary: 'this shape cuts no link of the cluster', changesNothing: true }
  },
  async remark({ network, traffic }, { done: { grudge, held } }) {
    if (held !== undefined) return traffic && explainIdleLinks(traffic, 'hold')
    if (!cutsLinks(grudge) || (await network.countDropped()) > 0) return undefined
    return 'the cut links carried no traffic, so the system could not notice the partition'
  },
  async heal(cluster) {
    // `traffic` is optional here: a cluster without it never queued any packets.
    await Promise.all([cluster.network.clear(), cluster.traffic?.clear('hold')])
  },
  async healed(cluster, { done: { held } }) {
    const evidence = await checkCuts(cluster, {})
    if (held === undefined || !evidence.held) return evidence
    const trips = await measureRoundTrips(requireTraffic(cluster), held.slice(0, 1), { count: 5 })
    return { ...evidence, held: trips.every(({ replies }) => replies.length > 0) }
  },
})

/**
 * Narrows the cluster's type to include `traffic`, or throws. The fault's own type lacks `traffic`, because only plans
 * with `hold` request it.
 */
const requireTraffic = (cluster: Cluster): ClusterWith<'traffic'> => {
  if (cluster.traffic === undefined) throw new Error('this cluster cannot hold packets')
  return cluster as ClusterWith<'traffic'>
}

const cutsLinks = (grudge: Grudge): boolean =>
  Object.entries(grudge).some(([to, senders]) => senders.some((from) => from !== to))

/** Resolves roles and picks random sides, so that the returned plan lists concrete nodes. */
const resolvePlan = async (cluster: Cluster, plan: PartitionPlan): Promise<PartitionPlan> => {
  if ('targets' in plan) return { ...plan, targets: await resolveTargets(cluster, plan.targets) }
  if (plan.shape !== 'random-halves' && plan.shape !== 'minority-third') return plan
  const all = listNodeNames(cluster)
  const minority = await resolveTargets(cluster, 'minority')
  // Put the randomly chosen nodes first. The shape decides how many of them form the smaller side.
  const order = [...minority, ...all.filter((name) => !minority.includes(name))]
  const size = plan.shape === 'random-halves' ? Math.floor(all.length / 2) : Math.max(1, Math.ceil(all.length / 3) - 1)
  return { shape: 'halves', left: order.slice(0, size), right: order.slice(size) }
}

function plan(topology: Topology, random: Random, nth: number): PartitionPlan {
  const { members, hasPrimaries, hasMaelstromFaults, dependencies = [] } = topology
  const all = random.shuffle(members.map(({ name }) => name))
  const half = Math.ceil(all.length / 2)
  const [first = '', second = ''] = all
  const one = [first]
  if (nth === 0 && hasPrimaries) return { shape: 'isolate', targets: 'primary' }
  // In an application made of services, prefer to cut a service off from a dependency. Replicas of a service rarely
  // talk to each other, so the usual shapes would cut only idle links.
  if (dependencies.length > 0 && (nth === 0 || random.int(1, 3) > 1)) return cutDependency(topology, random, nth)
  if (all.length === 1) return { shape: 'clients', targets: one }
  const shapes: PartitionPlan[] = [
    { shape: 'isolate', targets: one },
    { shape: 'halves', left: all.slice(0, half), right: all.slice(half) },
    { shape: 'clients', targets: hasPrimaries ? 'primary' : one },
    { shape: 'deaf', targets: hasPrimaries ? 'primary' : one },
    { shape: 'mute', targets: hasPrimaries ? 'primary' : one },
  ]
  // For Maelstrom programs, start with a full split. A short run has only one partition, and gossip would route around
  // a partial one.
  if (nth === 0 && hasMaelstromFaults) return random.pick(shapes.slice(0, 2))
  if (hasPrimaries) shapes.push({ shape: 'isolate', targets: 'primary' })
  if (all.length >= 3) {
    const cut = 1 + Math.ceil((all.length - 1) / 2)
    shapes.push(
      { shape: 'bridge', left: all.slice(1, cut), middle: first, right: all.slice(cut) },
      { shape: 'link', from: first, to: second, way: 'both' },
    )
  }
  // In a ring of three, every node is a neighbour of the others, so nothing would be cut.
  if (all.length >= 4) shapes.push({ shape: 'majorities-ring', order: all })
  return random.pick(shapes.filter(({ shape }) => !hasMaelstromFaults || shape !== 'clients'))
}

/**
 * Plans a partition between a service, or one of its nodes, and a service that it calls. The first episode isolates a
 * whole node instead, because some dependencies only set the start order and carry no traffic.
 */
const cutDependency = (topology: Topology, random: Random, nth: number): PartitionPlan => {
  const { members, dependencies = [] } = topology
  const { from, to } = random.pick(dependencies)
  const [callers = [], called = []] = [from, to].map((group) =>
    expandNames([group], members).filter((name) => members.some((one) => one.name === name)),
  )
  const isolate: PartitionPlan = {
    shape: 'isolate',
    targets: [random.pick(callers.length > 0 ? callers : called)],
  }
  if (nth === 0) return isolate
  const caller = random.pick(expandNames([from], listEndpoints(topology)))
  return random.pick<PartitionPlan>([
    isolate,
    { shape: 'link', from: caller, to, way: 'both' },
    { shape: 'link', from, to, way: 'both' },
    // Requests arrive, but their replies are dropped.
    { shape: 'link', from: to, to: caller, way: 'one' },
  ])
}

const listNames = (plan: Exclude<PartitionPlan, { targets: unknown }>): readonly string[] => {
  if (plan.shape === 'majorities-ring') return plan.order
  if (plan.shape === 'halves') return [...plan.left, ...plan.right]
  if (plan.shape === 'link') return [plan.from, plan.to]
  if (plan.shape !== 'bridge') return []
  return [...plan.left, plan.middle, ...plan.right]
}

/**
 * Computes the grudge, as in Jepsen: for each node, the nodes whose packets it drops. Isolating n1 among n1, n2 and n3
 * gives `{ n1: [n2, n3], n2: [n1], n3: [n1] }`. The plan's targets must already be resolved.
 * @param members used to expand role and service names in the plan
 */
export const computeGrudge = (plan: PartitionPlan, all: readonly string[], members: readonly Member[] = []): Grudge => {
  const expand = (names: readonly string[]) => expandNames(names, members)
  const targetNames = listTargets(plan)
  switch (plan.shape) {
    case 'isolate':
    case 'deaf':
    case 'mute': {
      const rest = all.filter((name) => !targetNames.includes(name))
      const deaf = plan.shape === 'mute' ? {} : dropPackets(targetNames, rest)
      return plan.shape === 'deaf' ? deaf : { ...deaf, ...dropPackets(rest, targetNames) }
    }
    case 'apart': {
      const others = (name: string) => all.filter((other) => other !== name)
      return Object.fromEntries(all.map((name) => [name, targetNames.includes(name) ? others(name) : targetNames]))
    }
    case 'clients':
      return { ...dropPackets(targetNames, [CLIENTS]), [CLIENTS]: targetNames }
    case 'link':
      return separateSides(expand([plan.to]), expand([plan.from]), plan.way)
    // These shapes do not occur here, because `resolvePlan` has replaced them with `halves`.
    case 'random-halves':
    case 'minority-third':
      return {}
    case 'halves':
    case 'bridge':
      return separateSides(expand(plan.left), expand(plan.right))
    case 'majorities-ring':
      return computeRingGrudge(expand(plan.order))
  }
}

/** The node names in a resolved plan's `targets`, if it has any. */
const listTargets = (plan: PartitionPlan): readonly string[] =>
  'targets' in plan ? (plan.targets as readonly string[]) : []

const dropPackets = (receivers: readonly string[], senders: readonly string[]): Grudge =>
  senders.length === 0 ? {} : Object.fromEntries(receivers.map((name) => [name, senders]))

/**
 * Returns the grudge that separates two groups of nodes. The groups may overlap, but a node is never cut off from
 * itself.
 */
const separateSides = (
  receivers: readonly string[],
  senders: readonly string[],
  way: 'one' | 'both' = 'both',
): Grudge => {
  const grudge: Record<string, readonly string[]> = {}
  const add = (to: string, from: readonly string[]): void => {
    grudge[to] = [...new Set([...(grudge[to] ?? []), ...from])].filter((name) => name !== to)
  }
  for (const name of receivers) add(name, senders)
  if (way === 'both') for (const name of senders) add(name, receivers)
  return grudge
}

/**
 * Computes the grudge of Jepsen's majorities ring. Each node sees just enough neighbours on both sides to form a
 * majority with them, and drops packets from the rest. With five nodes, n1 sees n5 and n2, and n2 sees n1 and n3: both
 * see a majority, but not the same one. Takes O(n²) time for n nodes.
 */
const computeRingGrudge = (order: readonly string[]): Grudge => {
  const { length } = order
  const reach = Math.ceil(Math.floor(length / 2) / 2)
  const distance = (a: number, b: number): number => {
    const direct = Math.abs(a - b)
    return Math.min(direct, length - direct)
  }
  return Object.fromEntries(
    order.map((receiver, at) => [receiver, order.filter((_, other) => distance(at, other) > reach)]),
  )
}

/** Checks that a probe packet is dropped on every cut link and delivered on every other link. */
const checkCuts = async (cluster: ClusterWith<'network'>, grudge: Grudge): Promise<Evidence> => {
  const probes = (await cluster.network.probe()).map((probe) => {
    const isCut = grudge[probe.to]?.includes(probe.from) ?? false
    return { ...probe, isCut, isRight: probe.outcome === (isCut ? 'dropped' : 'delivered') }
  })
  const wrong = probes.filter(({ isRight }) => !isRight)
  const [cut, open] = [true, false].map((state) => probes.filter(({ isCut }) => isCut === state))
  const count = (some = probes) => `${some.filter(({ isRight }) => isRight).length} of ${some.length}`
  return {
    held: wrong.length === 0,
    summary: cutsLinks(grudge)
      ? `a probe was dropped on ${count(cut)} cut links and passed on ${count(open)} open ones`
      : `a probe passed on ${count(open)} links`,
    details: { wrong: wrong.map(({ from, to, outcome }) => ({ from, to, outcome })) },
  }
}

/**
 * Checks that pings get no reply over the links that queue packets (`held`), and do get a reply over all other links.
 */
const checkHeld = async (cluster: ClusterWith<'traffic'>, held: readonly Link[]): Promise<Evidence> => {
  const trips = await measureRoundTrips(cluster, held, { count: 5, waitMs: 100 })
  const counts = await cluster.traffic.counts('hold')
  const packets = counts.reduce((sum, { touched }) => sum + touched, 0)
  const wrong = trips.filter(({ ways, replies }) => ways > 0 === replies.length > 0)
  return {
    held: packets > 0 && wrong.length === 0,
    summary: `${packets} packets wait on ${held.length} held links; ${wrong.length} of ${trips.length} connections behave otherwise`,
  }
}
