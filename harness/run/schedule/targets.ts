/**
 * Chooses the nodes that a fault affects. A plan names nodes, or a role that is resolved at injection, because the
 * leader is unknown before the run. Random choices use the episode's own random stream, so that the same seed chooses
 * the same nodes.
 */

import { z } from 'zod'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { Schedule } from '../../../results/contracts/schedule.ts'
import { hasTriggerOfKind } from '../../backends/needs.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { Member } from '../../plugin/members.ts'
import type { Random } from '../../plugin/random.ts'
import type { Topology } from '../../plugin/topology.ts'

/** Target keywords and their meanings. */
export const targetKeywords = {
  primary:
    'the node that reports itself as leader; on virtual time and for programs, else the one that the traffic shows',
  leader: 'same as primary',
  followers: 'the nodes with the leader’s role that are not the leader',
  all: 'every node',
  one: 'one node, chosen by the seed',
  minority: 'the largest group whose loss leaves a majority, chosen by the seed',
  majority: 'a smallest majority, chosen by the seed',
} as const
type TargetWord = keyof typeof targetKeywords

const picks = ['one', 'minority', 'majority', 'all'] as const

/**
 * The schema of a fault's targets: a keyword, a role or service, or a list of nodes, roles and services. `pick` selects
 * only some nodes of a role.
 */
export const targets = z.union(
  [
    z.string().min(1),
    z.strictObject({ role: z.string().min(1), pick: z.enum(picks).exactOptional() }),
    z.array(z.string().min(1)).min(1).readonly(),
  ],
  {
    error: `expected ${Object.keys(targetKeywords).join(', ')}, {"role": NAME, "pick": ${picks.join('|')}} or a list of nodes`,
  },
)
export type Targets = z.infer<typeof targets>

/** Whether a member has this role, or is a container of this service. */
export const belongsTo = ({ role, service }: Member, group: string): boolean => role === group || service === group

/** Replaces each role and service by the names of its members. Other names stay. */
export const expandNames = (names: readonly string[], members: readonly Member[]): readonly string[] => {
  const expanded = names.flatMap((name) => {
    const group = members.filter((member) => belongsTo(member, name))
    const isNode = members.some((member) => member.name === name)
    return isNode || group.length === 0 ? [name] : group.map((member) => member.name)
  })
  return [...new Set(expanded)]
}

/** All link endpoints except clients: nodes, then helpers. */
export const listEndpoints = (of: Pick<Cluster, 'nodes' | 'helpers'> | Topology): readonly Member[] => [
  ...('nodes' in of ? of.nodes : of.members),
  ...(of.helpers ?? []),
]

/** The link endpoints in `names` that match no node, helper, role or service. */
export const unknownEndpoints = (names: readonly string[], topology: Topology): readonly string[] =>
  unknownTargets(names, { ...topology, members: listEndpoints(topology) })

/** How long an injection waits for a leader, ms: an election may be under way, or a majority may be starting. */
const ELECTION_MS = 60_000
const POLL_MS = 50

/**
 * Resolves the targets of a fault's plan to the names of nodes at this moment. Waits up to 60 s for a leader.
 * @throws EnvironmentError if there is no leader or a name is unknown
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { type Cluster, resolveTargets } from 'schism'
 *
 * // A fault gets the cluster as the first argument of `inject`.
 * const cluster = { nodes: [{ name: 'n1', role: 'server' }, { name: 's1', role: 'sentinel' }] } as unknown as Cluster
 * assert.deepEqual(await resolveTargets(cluster, { role: 'sentinel' }), ['s1'])
 * ```
 */
export const resolveTargets = async (cluster: Cluster, wanted: Targets): Promise<readonly string[]> => {
  const { nodes } = cluster
  if (typeof wanted === 'object' && 'role' in wanted)
    return drawTargets(cluster, await resolveRole(cluster, wanted.role), wanted.pick ?? 'all')
  if (typeof wanted === 'object') {
    const names = expandNames(wanted, nodes)
    const unknown = names.find((name) => !nodes.some((node) => node.name === name))
    if (unknown === undefined) return names
    throw new EnvironmentError(`unknown node ${unknown}; nodes: ${namesOf(nodes)}`)
  }
  switch (wanted as TargetWord) {
    case 'primary':
    case 'leader':
      return waitForLeaders(cluster)
    case 'followers':
      return findFollowers(nodes, await waitForLeaders(cluster))
    case 'all':
    case 'one':
    case 'minority':
    case 'majority':
      return drawTargets(cluster, nodes, wanted as (typeof picks)[number])
    default:
      return findByRole(nodes, wanted).map(({ name }) => name)
  }
}

/** For each value of `pick`: how many nodes to choose, given the total number. */
const countTargets: Readonly<Record<(typeof picks)[number], (nodes: number) => number>> = {
  all: (nodes) => nodes,
  one: () => 1,
  minority: (nodes) => minorityOf(nodes),
  majority: (nodes) => Math.floor(nodes / 2) + 1,
}

/** The largest number of nodes whose loss leaves a majority, but at least one. */
export const minorityOf = (nodes: number): number => Math.max(1, Math.floor((nodes - 1) / 2))

const drawTargets = (cluster: Cluster, nodes: readonly Member[], pick: (typeof picks)[number]): readonly string[] => {
  const names = nodes.map(({ name }) => name)
  if (pick === 'all') return names
  // Outside a run there is no seed, so the choice is always the same.
  return (cluster.random ?? random(0)).shuffle(names).slice(0, countTargets[pick](names.length))
}

const waitForLeaders = async (cluster: Cluster): Promise<readonly string[]> => {
  const deadline = cluster.uptimeMs() + ELECTION_MS
  while (cluster.uptimeMs() < deadline) {
    const primaries = await cluster.primaries()
    if (primaries.length > 0) return primaries
    await cluster.sleep(POLL_MS)
  }
  throw new EnvironmentError(`no node has reported itself as leader for ${ELECTION_MS / 1000} s`)
}

const findFollowers = (nodes: readonly Member[], leading: readonly string[]): readonly string[] => {
  const roles = new Set(nodes.filter(({ name }) => leading.includes(name)).map(({ role }) => role))
  const followers = nodes.filter(({ name, role }) => roles.has(role) && !leading.includes(name))
  if (followers.length === 0) throw new EnvironmentError('there are no followers: every node reports itself as leader')
  return followers.map(({ name }) => name)
}

const findByRole = (nodes: readonly Member[], role: string): readonly Member[] => {
  const members = nodes.filter((node) => belongsTo(node, role))
  if (members.length > 0) return members
  throw new EnvironmentError(`no node has the role ${role}; roles: ${rolesOf(nodes)}`)
}

/** The nodes of a role, or the current leaders or followers. */
const resolveRole = async (cluster: Cluster, role: string): Promise<readonly Member[]> => {
  if (!needsLeader(role)) return findByRole(cluster.nodes, role)
  const names = await resolveTargets(cluster, role)
  return cluster.nodes.filter(({ name }) => names.includes(name))
}

const namesOf = (members: readonly Member[]): string => members.map(({ name }) => name).join(', ')
const rolesOf = (members: readonly Member[]): string =>
  [...new Set(members.flatMap(({ role, service = role }) => [role, service]))].join(', ')

/**
 * Names, roles and words in a plan that this cluster does not have, including `primary` if the system does not report
 * its leader. Checked before anything starts.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { unknownTargets } from 'schism'
 *
 * const members = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true }))
 * assert.deepEqual(unknownTargets(['n1', 'n9'], { members, hasPrimaries: false }), ['n9'])
 * ```
 */
export const unknownTargets = (
  wanted: Targets,
  { members, hasPrimaries, canInferLeader }: Topology,
): readonly string[] => {
  if (typeof wanted === 'object' && !('role' in wanted))
    return expandNames(wanted, members).filter((name) => !members.some((one) => one.name === name))
  const word = typeof wanted === 'string' ? wanted : wanted.role
  if (members.some(({ role }) => role === word)) return []
  if (needsLeader(word)) return hasPrimaries || canInferLeader ? [] : [word]
  if (members.some(({ service }) => service === word)) return []
  return typeof wanted === 'string' && Object.hasOwn(targetKeywords, word) ? [] : [word]
}

const needsLeader = (word: string): boolean => ['primary', 'leader', 'followers'].includes(word)

export const namesLeader = (plan: Json): boolean =>
  typeof plan === 'object' && plan !== null ? Object.values(plan).some(namesLeader) : needsLeader(`${plan}`)

/** Whether a schedule must know the leader. */
export const aimsAtLeader = (schedule: Schedule): boolean =>
  hasTriggerOfKind(schedule, 'leader-change') || schedule.episodes.some(({ plan }) => namesLeader(plan))

/** Error for an unknown target, in one line that lists the known ones. */
export const describeUnknownTarget = (unknownName: string, topology: Topology): string => {
  const { members, helpers = [] } = topology
  const helper = helpers.find((one) => one.name === unknownName || belongsTo(one, unknownName))
  if (helper !== undefined) {
    const advice = helper.service ? `add ${helper.service} to --service` : 'make it a member'
    return `${JSON.stringify(unknownName)} takes no faults, and can only be the end of a link: ${advice}`
  }
  if (needsLeader(unknownName))
    return `this system does not report its leader, so \`${unknownName}\` cannot be a target`
  const words = Object.keys(targetKeywords).join(', ')
  return (
    `unknown node or role ${JSON.stringify(unknownName)}; ` +
    `nodes: ${namesOf(members)}; roles: ${rolesOf(members)}; other targets: ${words}` +
    (helpers.length === 0 ? '' : `; other ends of links: ${namesOf(helpers)}`)
  )
}

/**
 * Draws the targets for a fault's `plan`: the leader first, if the system reports one, and later one node or a group.
 * @param nth the number of plans of this fault that the schedule already has
 * @param broadest the largest group that the fault may hit
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { planTargets, random } from 'schism'
 *
 * const members = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true }))
 * assert.equal(planTargets({ members, hasPrimaries: true }, random(1), 0, 'minority'), 'primary')
 * ```
 */
export const planTargets = (topology: Topology, random: Random, nth: number, broadest: 'minority' | 'all'): Targets => {
  const names = topology.members.map(({ name }) => name)
  if (nth === 0 && topology.hasPrimaries) return 'primary'
  const groups: Targets[] = [
    [random.pick(names)],
    random.shuffle(names).slice(0, minorityOf(names.length)),
    ...(topology.hasPrimaries ? (['primary'] as const) : []),
    ...(broadest === 'all' ? (['all'] as const) : []),
  ]
  return random.pick(groups)
}

/** The largest number of nodes that a plan may affect, in total or of one role. */
export const maxTargetCount = (wanted: Targets, members: readonly Member[], role?: string): number => {
  const own = role === undefined ? members : members.filter((member) => member.role === role)
  if (Array.isArray(wanted)) {
    const names = expandNames(wanted, members)
    return own.filter(({ name }) => names.includes(name)).length
  }
  const word = typeof wanted === 'string' ? wanted : undefined
  if (word === 'primary' || word === 'leader') return Math.min(1, own.length)
  if (word === 'followers') return Math.max(0, own.length - 1)
  if (word !== undefined && picks.some((pick) => pick === word))
    return Math.min(own.length, countTargets[word as (typeof picks)[number]](members.length))
  const meant = typeof wanted === 'object' && 'role' in wanted ? wanted : { role: String(wanted) }
  const having = own.filter((member) => belongsTo(member, meant.role)).length
  return Math.min(having, countTargets[('pick' in meant && meant.pick) || 'all'](having))
}

/** Retargets a plan at `victim`. A plan without targets is returned unchanged. */
export const retarget = (plan: Json, victim: Json): Json => {
  if (typeof plan !== 'object' || plan === null) return plan
  if ('targets' in plan) return { ...plan, targets: victim }
  const { links } = plan as { readonly links?: Json }
  return typeof links === 'object' && links !== null && 'of' in links
    ? { ...plan, links: { ...links, of: victim } }
    : plan
}
