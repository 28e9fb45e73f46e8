/**
 * What the faults of links share. A plan names links one by one, or by the nodes at one end, which may be a role that is
 * resolved at the injection.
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
  type Json,
  type Link,
  listEnds,
  type Member,
  minorityOf,
  planTargets,
  type Random,
  resolveTargets,
  type Shaping,
  type Topology,
  targets,
  unknownEnds,
  unknownTargets,
} from '../../harness/index.ts'

const end = z.string().min(1)

/**
 * All links of some nodes (`of`) with the other nodes, with clients or with both (`with`; nodes), in both
 * directions or only towards or from those nodes (`way`; both); or a list of directed ones.
 */
export const links = z.union(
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
export type Links = z.infer<typeof links>

/** The checks of every plan that names links. */
export const linkChecks = {
  unknownNodes({ links }: { readonly links: Links }, topology: Topology): readonly string[] {
    if ('of' in links) return unknownTargets(links.of, topology)
    const ends = new Set(links.flatMap(({ from, to }) => [from, to]))
    ends.delete(CLIENTS)
    return unknownEnds([...ends], topology)
  },
  refuses({ links }: { readonly links: Links }, topology: Topology): string | undefined {
    if ('of' in links)
      return listEnds(topology).length === 1 && links.with !== 'clients' && links.with !== 'all'
        ? 'a single node only has links with clients: set "with": "clients"'
        : undefined
    const loop = links.find(({ from, to }) => from === to)
    return loop && `no link leads from ${loop.from} to itself`
  },
  acts: 'links',
  replaces: true,
} as const

/** Kinds of shaping that are faults by themselves; each is also the ability that it needs. */
type Kind = Exclude<Shaping['kind'], 'hold'>

/** The fields of the plan besides `links` are the settings of the `Shaping`. */
type LinkPlan<K extends Kind> = { readonly [field: string]: Json } & Omit<
  Extract<Shaping, { readonly kind: K }>,
  'kind'
> & { readonly links: Links }

interface LinkFault<K extends Kind, P extends LinkPlan<K>>
  extends Pick<Fault<P>, 'summary' | 'schema' | 'evidence' | 'plan' | 'weight'> {
  readonly kind: K
  /** Evidence that packets over these links, and over no others, are treated as planned. After healing there are none. */
  check(cluster: ClusterWith<'traffic'>, plan: P, shaped: readonly Link[]): Promise<Evidence>
}

/** A fault that treats the packets of some links badly. */
export const defineLinkFault = <K extends Kind, P extends LinkPlan<K>>({
  kind,
  check,
  ...fault
}: LinkFault<K, P>): Fault<P, P & { readonly shaped: readonly Link[] }> =>
  defineFault<P, P & { readonly shaped: readonly Link[] }, Kind>({
    ...fault,
    ...linkChecks,
    needs: [kind],
    async inject(cluster, plan) {
      const { targets, links: shaped } = await resolveLinks(cluster, plan.links)
      const { links: _, ...settings } = plan
      await cluster.traffic.shape(shaped, { kind, ...settings } as unknown as Shaping)
      return { targets, done: { ...plan, shaped } }
    },
    observe: (cluster, { done }) => check(cluster, done, done.shaped),
    heal: async (cluster) => cluster.traffic.clear(kind),
    healed: (cluster, { done }) => check(cluster, done, []),
  })

/** The links that a plan means at this moment, and the nodes that it names them by. */
export const resolveLinks = async (
  cluster: Cluster,
  wanted: Links,
): Promise<{ readonly targets: readonly string[]; readonly links: readonly Link[] }> => {
  const ends = listEnds(cluster)
  const all = ends.map(({ name }) => name)
  if (!('of' in wanted)) {
    const listed = wanted.flatMap((link) => expandLink(link, ends))
    const named = listed.flatMap(({ from, to }) => [from, to])
    return { targets: all.filter((name) => named.includes(name)), links: unique(listed) }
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
  return { targets: names, links: unique(found) }
}

/** The links between the members of two ends, each of which may be a role or a service. */
const expandLink = (link: Link, ends: readonly Member[]): readonly Link[] =>
  expandNames([link.from], ends).flatMap((from) =>
    expandNames([link.to], ends).flatMap((to) => (from === to ? [] : [{ from, to }])),
  )

const unique = (found: readonly Link[]): readonly Link[] => [
  ...new Map(found.map(({ from, to }) => [`${from} ${to}`, { from, to }])).values(),
]

/** Draws links; those that find most come first. `nth` as in `Fault.plan`. */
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
