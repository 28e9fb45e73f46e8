/**
 * Shared code for the faults that affect network links. A plan either lists links, or names the nodes at one end. It
 * may name a role, which is resolved at injection time.
 */
import { z } from 'zod'
import type { ClusterWith } from '../../harness/index.ts'
import {
  CLIENTS,
  type Cluster,
  defineFault,
  type Evidence,
  expandNames,
  type Fault,
  type FaultPlace,
  type Json,
  type Link,
  listEndpoints,
  type Member,
  minorityOf,
  planTargets,
  type Random,
  resolveTargets,
  type Shaping,
  type Topology,
  type Traffic,
  targets,
  unknownEndpoints,
  unknownTargets,
} from '../../harness/index.ts'

const end = z.string().min(1)

/**
 * The schema of a plan's `links`: either a list of directed links, or all links of the nodes in `of`. `with` selects
 * the other end: nodes (the default), clients or all. `way` selects the direction: both (the default), in or out.
 */
export const linksSchema = z.union(
  [
    z.strictObject({
      of: targets,
      with: z.enum(['nodes', 'clients', 'all']).exactOptional(),
      way: z.enum(['both', 'in', 'out']).exactOptional(),
    }),
    z
      .array(z.strictObject({ from: end, to: end }))
      .min(1)
      .readonly(),
  ],
  {
    error:
      'expected {"of": TARGETS, "with": nodes|clients|all, "way": both|in|out} or a list of {"from": END, "to": END}',
  },
)
export type Links = z.infer<typeof linksSchema>

/** Only links can name a helper. If this is one, returns its containers and all others. */
export const separateHelperContainers = (name: string, topology: Topology) => {
  const { helpers = [] } = topology
  const left = helpers.filter((one) => [one.name, one.service].includes(name)).map((one) => one.name)
  const all = listEndpoints(topology).map((one) => one.name)
  return left.length === 0 ? undefined : { left, right: all.filter((one) => !left.includes(one)) }
}

/** Validation shared by all plans that name links. */
export const sharedLinkFaultFields = {
  unknownNodes({ links }: { readonly links: Links }, topology: Topology): readonly string[] {
    if ('of' in links) return unknownTargets(links.of, topology)
    const ends = new Set(links.flatMap(({ from, to }) => [from, to]))
    ends.delete(CLIENTS)
    return unknownEndpoints([...ends], topology)
  },
  refuses({ links }: { readonly links: Links }, topology: Topology): string | undefined {
    if ('of' in links)
      return listEndpoints(topology).length === 1 && links.with !== 'clients' && links.with !== 'all'
        ? 'a single node only has links with clients: set "with": "clients"'
        : undefined
    const loop = links.find(({ from, to }) => from === to)
    return loop && `no link leads from ${loop.from} to itself`
  },
  planAt(place: FaultPlace, topology: Topology): { readonly links: Links } {
    if ('from' in place) {
      const { from, to, isOneWay } = place
      return { links: [{ from, to }, ...(isOneWay ? [] : [{ from: to, to: from }])] }
    }
    const sides = separateHelperContainers(place.name, topology)
    if (sides === undefined) return { links: { of: place.targets } }
    const both = (from: string) =>
      sides.right.flatMap((to) => [
        { from, to },
        { from: to, to: from },
      ])
    return { links: sides.left.flatMap(both) }
  },
  acts: 'links',
  replaces: true,
} as const

/**
 * The kinds of traffic shaping that have their own fault, such as `delay` and `loss`. `hold` belongs to `partition`
 * instead.
 */
type ShapingKind = Exclude<Shaping['kind'], 'hold'>

/** The plan of a link fault: the affected `links`, plus the settings of its kind of traffic shaping. */
type LinkPlan<K extends ShapingKind> = { readonly [field: string]: Json } & Omit<
  Extract<Shaping, { readonly kind: K }>,
  'kind'
> & { readonly links: Links }

interface LinkFault<K extends ShapingKind, P extends LinkPlan<K>>
  extends Pick<Fault<P>, 'summary' | 'schema' | 'evidence' | 'plan' | 'weight' | 'effects'> {
  readonly kind: K
  /** Checks that the fault affects the `shaped` links as planned, and no others. After healing, `shaped` is empty. */
  check(cluster: ClusterWith<'traffic'>, plan: P, shaped: readonly Link[]): Promise<Evidence>
}

/** Defines a fault that applies traffic shaping to some links. */
export const defineLinkFault = <K extends ShapingKind, P extends LinkPlan<K>>({
  kind,
  check,
  ...fault
}: LinkFault<K, P>): Fault<P, P & { readonly shaped: readonly Link[] }> =>
  defineFault<P, P & { readonly shaped: readonly Link[] }, ShapingKind>({
    ...fault,
    ...sharedLinkFaultFields,
    needs: [kind],
    async inject(cluster, plan) {
      const { targets, links: shaped } = await resolveLinks(cluster, plan.links)
      const { links: _, ...settings } = plan
      await cluster.traffic.shape(shaped, { kind, ...settings } as unknown as Shaping)
      return { targets, done: { ...plan, shaped } }
    },
    observe: (cluster, { done }) => check(cluster, done, done.shaped),
    mayMiss: true,
    remark: (cluster) => explainIdleLinks(cluster.traffic, kind),
    heal: async (cluster) => cluster.traffic.clear(kind),
    healed: (cluster, { done }) => check(cluster, done, []),
  })

/** Returns a warning if a kind of shaping has affected only schism's own echo requests. */
export const explainIdleLinks = async (traffic: Traffic, kind: Shaping['kind']): Promise<string | undefined> =>
  (await traffic.countAffected(kind)) === 0 ? 'it affected no packet of the system or its clients' : undefined

/** Resolves a plan's links against the current cluster, and returns them with the nodes that the plan names. */
export const resolveLinks = async (
  cluster: Cluster,
  wanted: Links,
): Promise<{ readonly targets: readonly string[]; readonly links: readonly Link[] }> => {
  const ends = listEndpoints(cluster)
  const all = ends.map(({ name }) => name)
  if (!('of' in wanted)) {
    const listed = wanted.flatMap((link) => expandLink(link, ends))
    const named = listed.flatMap(({ from, to }) => [from, to])
    return { targets: all.filter((name) => named.includes(name)), links: dedupeLinks(listed) }
  }
  const names = await resolveTargets(cluster, wanted.of)
  const { with: partner = 'nodes', way = 'both' } = wanted
  const peers = [...(partner === 'clients' ? [] : all), ...(partner === 'nodes' ? [] : [CLIENTS])]
  const found = names.flatMap((name) =>
    peers
      .filter((peer) => peer !== name)
      .flatMap((peer) => [
        ...(way === 'in' ? [] : [{ from: name, to: peer }]),
        ...(way === 'out' ? [] : [{ from: peer, to: name }]),
      ]),
  )
  return { targets: names, links: dedupeLinks(found) }
}

/** Expands a link whose ends may be roles or services into links between their members. */
const expandLink = (link: Link, ends: readonly Member[]): readonly Link[] =>
  expandNames([link.from], ends).flatMap((from) =>
    expandNames([link.to], ends).flatMap((to) => (from === to ? [] : [{ from, to }])),
  )

const dedupeLinks = (found: readonly Link[]): readonly Link[] => [
  ...new Map(found.map(({ from, to }) => [`${from} ${to}`, { from, to }])).values(),
]

/**
 * Picks random links for a fault's `nth` episode. The first episode gets the links that are most likely to expose a
 * bug.
 */
export const planLinks = (topology: Topology, random: Random, nth: number): Links => {
  const names = topology.members.map(({ name }) => name)
  const [one = '', other = ''] = random.shuffle(names)
  if (names.length === 1 && !topology.dependencies?.length) return { of: [one], with: 'clients' }
  const first = planTargets(topology, random, nth, 'minority')
  if (nth === 0) return { of: first }
  const choices: readonly Links[] = [
    { of: first },
    { of: [one], way: random.pick(['in', 'out'] as const) },
    { of: random.shuffle(names).slice(0, minorityOf(names.length)), with: 'all' },
    { of: 'all' },
    other === '' ? { of: [one] } : [{ from: one, to: other }],
    { of: [one], with: 'clients' },
  ]
  return random.pick(choices.filter((links) => !topology.hasMaelstromFaults || !('with' in links)))
}
