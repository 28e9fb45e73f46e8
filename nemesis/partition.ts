/**
 * Cuts links: the receiver's kernel drops the packets, so connections hang as they do when a switch fails, instead of being
 * refused. Clients stay connected to every node, except with the shape `clients`. One isolated node, above all the leader,
 * shows most bugs (Alquraan et al., OSDI 2018), so that comes first; then the shapes of Jepsen's nemesis. With `hold`,
 * packets are kept and delivered together when the fault is healed: old messages then meet a new leader.
 *
 * Helpers count as other nodes, so an isolated worker loses its database. Where a plan names a node, it may also name a
 * role or a service.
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
  listEnds,
  type Member,
  type Random,
  resolveTargets,
  type Topology,
  targets,
  unknownEnds,
  unknownTargets,
} from '../harness/index.ts'
import { nodeNames } from './shared/nodes.ts'
import { measureRoundTrips } from './shared/round-trips.ts'

const names = z.array(z.string()).min(1).readonly()

const schema = z.discriminatedUnion('shape', [
  /** The targets on one side, all other nodes on the other; held packets arrive when the fault is healed. */
  z.strictObject({ shape: z.literal('isolate'), targets, hold: z.literal(true).exactOptional() }),
  /** Each target is alone: cut off from the other targets too. */
  z.strictObject({ shape: z.literal('apart'), targets }),
  /** One-way: the targets receive nothing (`deaf`), or nothing that they send arrives (`mute`). */
  z.strictObject({ shape: z.enum(['deaf', 'mute']), targets }),
  /** Two sides; a node on neither side reaches both. */
  z.strictObject({ shape: z.literal('halves'), left: names, right: names }),
  /** The same with sides drawn at the injection: halves, or less than a third of the nodes on one. */
  z.strictObject({ shape: z.enum(['random-halves', 'minority-third']) }),
  /** Two sides that only one node in the middle still connects. */
  z.strictObject({ shape: z.literal('bridge'), left: names, middle: z.string(), right: names }),
  /** Every node sees a majority, no two the same: its neighbours in this order. */
  z.strictObject({ shape: z.literal('majorities-ring'), order: names }),
  /** The targets lose their clients and no nodes. */
  z.strictObject({ shape: z.literal('clients'), targets }),
  /** One link; in the other direction as well unless `way` is `one`. */
  z.strictObject({
    shape: z.literal('link'),
    from: z.string(),
    to: z.string(),
    way: z.enum(['one', 'both']).exactOptional(),
  }),
])
export type PartitionPlan = z.infer<typeof schema>

/** The links that were cut, or held. */
type Done = {
  readonly shape: string
  readonly grudge: Grudge
  readonly held?: readonly Link[]
}

export default defineFault<PartitionPlan, Done, 'partition'>({
  summary:
    'partitions the network: isolates nodes, splits the cluster, cuts single or one-way links',
  schema,
  unknownNodes: (plan, topology) =>
    'targets' in plan
      ? unknownTargets(plan.targets, topology)
      : unknownEnds(listNames(plan), topology),
  refuses: (plan, topology) => {
    if (plan.shape === 'link' && plan.from === plan.to) return 'no link leads from a node to itself'
    return listEnds(topology).length === 1 && plan.shape !== 'clients'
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
    const ends = listEnds(cluster)
    const all = ends.map(({ name }) => name)
    const resolved = await resolvePlan(cluster, plan)
    const grudge = grudgeOf(resolved, all, ends)
    const hit = 'targets' in resolved ? namesIn(resolved) : Object.keys(grudge)
    const targets = all.filter((name) => hit.includes(name))
    if (resolved.shape !== 'isolate' || resolved.hold !== true) {
      // The episode that this one replaces may have held packets.
      await Promise.all([cluster.network.setGrudge(grudge), cluster.traffic?.clear('hold')])
      return { targets, done: { ...resolved, grudge } }
    }
    const held = Object.entries(grudge).flatMap(([to, senders]) =>
      senders.map((from) => ({ from, to })),
    )
    await Promise.all([
      cluster.network.clear(),
      withTraffic(cluster).traffic.shape(held, { kind: 'hold' }),
    ])
    return { targets, done: { ...resolved, grudge: {}, held } }
  },
  async observe(cluster, { done: { held, grudge } }) {
    if (held !== undefined) return checkHeld(withTraffic(cluster), held)
    const evidence = await checkCuts(cluster, grudge)
    if (cutsLinks(grudge)) return evidence
    return { ...evidence, summary: 'this shape cuts no link of the cluster', changesNothing: true }
  },
  async remark({ network }, { done: { grudge } }) {
    if (!cutsLinks(grudge) || (await network.countDropped()) > 0) return undefined
    return 'the cut links carried no traffic, so the system could not notice the partition'
  },
  async heal(cluster) {
    // A cluster without `traffic` cannot have held packets.
    await Promise.all([cluster.network.clear(), cluster.traffic?.clear('hold')])
  },
  async healed(cluster, { done: { held } }) {
    const evidence = await checkCuts(cluster, {})
    if (held === undefined || !evidence.held) return evidence
    const trips = await measureRoundTrips(withTraffic(cluster), held.slice(0, 1), { count: 5 })
    return { ...evidence, held: trips.every(({ replies }) => replies.length > 0) }
  },
})

/** Only a plan that holds packets needs `traffic`, so `needs` does not promise it. `needsFor` asks for it. */
const withTraffic = (cluster: Cluster): ClusterWith<'traffic'> => {
  if (cluster.traffic === undefined) throw new Error('this cluster cannot hold packets')
  return cluster as ClusterWith<'traffic'>
}

const cutsLinks = (grudge: Grudge): boolean =>
  Object.entries(grudge).some(([to, senders]) => senders.some((from) => from !== to))

/** Resolves roles and draws sides: the result names nodes. */
const resolvePlan = async (cluster: Cluster, plan: PartitionPlan): Promise<PartitionPlan> => {
  if ('targets' in plan) return { ...plan, targets: await resolveTargets(cluster, plan.targets) }
  if (plan.shape !== 'random-halves' && plan.shape !== 'minority-third') return plan
  const all = nodeNames(cluster)
  const minority = await resolveTargets(cluster, 'minority')
  // The drawn nodes come first; the shape decides how many of them are on the small side.
  const order = [...minority, ...all.filter((name) => !minority.includes(name))]
  const size =
    plan.shape === 'random-halves'
      ? Math.floor(all.length / 2)
      : Math.max(1, Math.ceil(all.length / 3) - 1)
  return { shape: 'halves', left: order.slice(0, size), right: order.slice(size) }
}

function plan(topology: Topology, random: Random, nth: number): PartitionPlan {
  const { members, hasPrimaries, hasMaelstromFaults, dependencies = [] } = topology
  const all = random.shuffle(members.map(({ name }) => name))
  const half = Math.ceil(all.length / 2)
  const [first = '', second = ''] = all
  const one = [first]
  if (nth === 0 && hasPrimaries) return { shape: 'isolate', targets: 'primary' }
  // Workers do not talk to each other, so most of the usual shapes would cut only idle links.
  if (dependencies.length > 0 && (nth === 0 || random.int(1, 3) > 1))
    return cutDependency(topology, random, nth)
  if (all.length === 1) return { shape: 'clients', targets: one }
  const shapes: PartitionPlan[] = [
    { shape: 'isolate', targets: one },
    { shape: 'halves', left: all.slice(0, half), right: all.slice(half) },
    { shape: 'clients', targets: hasPrimaries ? 'primary' : one },
    { shape: 'deaf', targets: hasPrimaries ? 'primary' : one },
    { shape: 'mute', targets: hasPrimaries ? 'primary' : one },
  ]
  // A short run has only one partition, and gossip finds a way around the shapes that come later.
  if (nth === 0 && hasMaelstromFaults) return random.pick(shapes.slice(0, 2))
  if (hasPrimaries) shapes.push({ shape: 'isolate', targets: 'primary' })
  if (all.length >= 3) {
    const cut = 1 + Math.ceil((all.length - 1) / 2)
    shapes.push(
      { shape: 'bridge', left: all.slice(1, cut), middle: first, right: all.slice(cut) },
      { shape: 'link', from: first, to: second, way: 'both' },
    )
  }
  // With three nodes the neighbours are all other nodes, and nothing would be cut.
  if (all.length >= 4) shapes.push({ shape: 'majorities-ring', order: all })
  return random.pick(shapes.filter(({ shape }) => !hasMaelstromFaults || shape !== 'clients'))
}

/**
 * Cuts a service, or one of its nodes, from a service that it calls. The first cut isolates a node, which cuts a link
 * with traffic even if some dependencies only order the start.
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
  const caller = random.pick(expandNames([from], listEnds(topology)))
  return random.pick<PartitionPlan>([
    isolate,
    { shape: 'link', from: caller, to, way: 'both' },
    { shape: 'link', from, to, way: 'both' },
    // Requests arrive and their answers do not.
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
 * Which node drops packets of which others, for a plan whose targets are resolved.
 * @param members those whose roles and services the plan may name
 */
export const grudgeOf = (
  plan: PartitionPlan,
  all: readonly string[],
  members: readonly Member[] = [],
): Grudge => {
  const expand = (names: readonly string[]) => expandNames(names, members)
  const alone = namesIn(plan)
  switch (plan.shape) {
    case 'isolate':
    case 'deaf':
    case 'mute': {
      const rest = all.filter((name) => !alone.includes(name))
      const deaf = plan.shape === 'mute' ? {} : drops(alone, rest)
      return plan.shape === 'deaf' ? deaf : { ...deaf, ...drops(rest, alone) }
    }
    case 'apart': {
      const others = (name: string) => all.filter((other) => other !== name)
      return Object.fromEntries(
        all.map((name) => [name, alone.includes(name) ? others(name) : alone]),
      )
    }
    case 'clients':
      return { ...drops(alone, [CLIENTS]), [CLIENTS]: alone }
    case 'link':
      return separate(expand([plan.to]), expand([plan.from]), plan.way)
    // `resolvePlan` turns these into halves.
    case 'random-halves':
    case 'minority-third':
      return {}
    case 'halves':
    case 'bridge':
      return separate(expand(plan.left), expand(plan.right))
    case 'majorities-ring':
      return ring(expand(plan.order))
  }
}

/** The targets of a plan that names nodes. */
const namesIn = (plan: PartitionPlan): readonly string[] =>
  'targets' in plan ? (plan.targets as readonly string[]) : []

const drops = (receivers: readonly string[], senders: readonly string[]): Grudge =>
  senders.length === 0 ? {} : Object.fromEntries(receivers.map((name) => [name, senders]))

/** The sides may overlap, as `worker-1` and `worker` do: no node is cut from itself. */
const separate = (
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

/** Each node sees as many neighbours on both sides as a majority needs. */
const ring = (order: readonly string[]): Grudge => {
  const { length } = order
  const reach = Math.ceil(Math.floor(length / 2) / 2)
  const distance = (a: number, b: number): number => {
    const direct = Math.abs(a - b)
    return Math.min(direct, length - direct)
  }
  return Object.fromEntries(
    order.map((receiver, at) => [
      receiver,
      order.filter((_, other) => distance(at, other) > reach),
    ]),
  )
}

/** Evidence that a probe is dropped on every link that is cut, and passes on every other one. */
const checkCuts = async (cluster: ClusterWith<'network'>, grudge: Grudge): Promise<Evidence> => {
  const probes = (await cluster.network.probe()).map((probe) => {
    const isCut = grudge[probe.to]?.includes(probe.from) ?? false
    return { ...probe, isCut, isRight: probe.outcome === (isCut ? 'dropped' : 'delivered') }
  })
  const wrong = probes.filter(({ isRight }) => !isRight)
  const [cut, open] = [true, false].map((state) => probes.filter(({ isCut }) => isCut === state))
  const count = (some = probes) =>
    `${some.filter(({ isRight }) => isRight).length} of ${some.length}`
  return {
    held: wrong.length === 0,
    summary: `a probe was dropped on ${count(cut)} cut links and passed on ${count(open)} open ones`,
    details: { wrong: wrong.map(({ from, to, outcome }) => ({ from, to, outcome })) },
  }
}

/** Evidence that echo requests over held links wait, while those over other links are answered. */
const checkHeld = async (
  cluster: ClusterWith<'traffic'>,
  held: readonly Link[],
): Promise<Evidence> => {
  const trips = await measureRoundTrips(cluster, held, { count: 5, waitMs: 100 })
  const counts = await cluster.traffic.counts('hold')
  const packets = counts.reduce((sum, { touched }) => sum + touched, 0)
  const wrong = trips.filter(({ ways, replies }) => ways > 0 === replies.length > 0)
  return {
    held: packets > 0 && wrong.length === 0,
    summary: `${packets} packets wait on ${held.length} held links; ${wrong.length} of ${trips.length} connections behave otherwise`,
  }
}
