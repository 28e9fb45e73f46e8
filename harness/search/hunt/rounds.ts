/**
 * Runs that change the leader as often as the system allows. Most bugs of replicated systems lie in a failover, and a
 * random run has few of them.
 *
 * A run repeats a few kinds of rounds. Each kind is drawn from one general form, and knows no system:
 *
 * - The *prelude*, if any, weakens the leader or its followers, so that the nodes' data differ.
 * - The *opening* takes the leader, a follower or all nodes away, for about one failover.
 * - The *follow-up*, if any, exploits that: it hits the same node at once, before it returns or during its recovery,
 *   the new leader in its first moment, or the node that handles a rare message, such as a vote or a snapshot.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../../results/schedule.ts'
import { EVENT_NODE, LAST_TARGETS } from '../../run/schedule/aim.ts'
import { retarget } from '../../run/schedule/targets.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { listReplicas } from '../../run/schedule/topology.ts'
import { isEpisodePossible, planOneOf, randomBetween, type ScenarioRequest, toEpisodeTimes } from './scenarios.ts'
import { withoutConflicts } from './schedules.ts'

type Role = 'leader' | 'follower' | 'followers' | 'all'
type Strike = { readonly fault: string; readonly role: Role; readonly fields?: object }

const times = <T>(count: number, item: T): readonly T[] => Array<T>(count).fill(item)
const onEach = (faults: readonly string[], role: Role): readonly Strike[] => faults.map((fault) => ({ fault, role }))

const ISOLATION: Strike = { fault: 'partition', role: 'leader' }
/** These deliver messages late, or lose them in one direction. */
const OTHER_CUTS = [{ hold: true }, { shape: 'mute' }, { shape: 'deaf' }]
const RESTARTS = ['kill', 'lose-unsynced', 'syscall:crash']

/** Each of these lists has an entry as often as it is to be drawn. */
const OPENINGS: readonly Strike[] = [
  ...times(5, ISOLATION),
  ...OTHER_CUTS.map((fields) => ({ ...ISOLATION, fields })),
  ...onEach(['pause', 'pause', 'kill', ...RESTARTS], 'leader'),
  ...onEach(['partition', 'partition', ...RESTARTS], 'follower'),
  ...onEach(RESTARTS, 'all'),
]
const PRELUDES: readonly Strike[] = [
  ...onEach(['disk-stall', 'disk-slow', 'disk-error', 'loss', 'clock-jump'], 'leader'),
  ...onEach(['pause', 'partition', 'disk-stall'], 'follower'),
  ...onEach(['disk-stall', 'disk-slow', 'disk-error'], 'followers'),
]
const FOLLOW_UPS = [...RESTARTS, 'pause', 'pause', 'partition', 'partition', 'disk-slow', 'disk-stall']
const MOMENTS = [
  'at once',
  'before the return',
  'new leader',
  'new leader',
  'recovery',
  'recovery',
  'election',
  'catch-up',
] as const

interface Kind {
  readonly prelude?: Strike
  readonly opening: Strike
  readonly followUp?: {
    readonly moment: (typeof MOMENTS)[number]
    readonly faults: readonly string[]
  }
  /** Whether the next round begins before the returning node has caught up. */
  readonly isHurried: boolean
}

export interface RoundsRequest extends ScenarioRequest {
  /** Whether faults can be aimed at messages. */
  readonly seesMessages: boolean
  /** Whether the run must do without bursts and without a further latency. */
  readonly isEven: boolean
}

interface RoundRequest extends RoundsRequest {
  /** The node that takes the part of the leader. */
  readonly focus?: string
}

/** The kinds of rounds in one run. */
const KINDS = 4
const PRELUDE_S = 0.4
/** How long a new leader serves before the round ends, s. */
const TENURE_S = 0.5
/** The delay of each packet, as a share of the failover time. Without one, an election and a commit take no time. */
const LATENCIES = [0, 0.005, 0.015, 0.015, 0.04]

/** The least that the fault `slow` accepts. */
const MIN_LATENCY_MS = 5

/** @param others the run's other kinds. Each gets another opening, so that the rare ones also have their turn */
const drawKind = (request: RoundRequest, others: readonly Kind[]): Kind | undefined => {
  const { random, topology, seesMessages } = request
  const canStrike = (strike: Strike): boolean => planStrike(strike, request).length > 0
  const preludes = PRELUDES.filter(canStrike)
  const openings = OPENINGS.filter(canStrike).filter(
    (strike) => !others.some(({ opening }) => isDeepStrictEqual(opening, strike)),
  )
  if (openings.length === 0) return undefined
  const moments = MOMENTS.filter((moment) =>
    moment === 'new leader' ? topology.hasPrimaries : seesMessages || !['election', 'catch-up'].includes(moment),
  )
  const followUp = { moment: random.pick(moments), faults: random.shuffle(FOLLOW_UPS) }
  return {
    ...(preludes.length > 0 && random.int(1, 3) === 1 && { prelude: random.pick(preludes) }),
    opening: random.pick(openings),
    ...(random.int(1, 3) > 1 && { followUp }),
    isHurried: random.int(0, 1) === 0,
  }
}

const drawKinds = (request: RoundRequest): readonly Kind[] => {
  const kinds: Kind[] = []
  for (let tries = 0; tries < KINDS; tries++) {
    const kind = drawKind(request, kinds)
    if (kind !== undefined) kinds.push(kind)
  }
  return kinds
}

/** In a system without a leader, a random node takes its part. It is the same for all faults of a round. */
const withFocus = (request: RoundsRequest): RoundRequest => {
  const { topology, random } = request
  if (topology.hasPrimaries) return request
  return { ...request, focus: random.pick(listReplicas(topology.members)) }
}

const findTargets = (role: Role, { topology, random, focus }: RoundRequest): Json => {
  if (role === 'all') return role
  if (focus === undefined) return role === 'follower' ? { role: 'followers', pick: 'one' } : role
  const others = listReplicas(topology.members).filter((name) => name !== focus)
  return { leader: [focus], follower: [random.pick(others)], followers: others }[role]
}

const planStrike = ({ fault, role, fields }: Strike, request: RoundRequest) =>
  planOneOf([fault], findTargets(role, request), request)
    .map(({ plan }) => ({ fault, plan: { ...(plan as object), ...fields } as Json }))
    .filter((episode) => isEpisodePossible(episode, request))

/** Returns the times of a follow-up, and its targets. */
const placeFollowUp = (
  moment: (typeof MOMENTS)[number],
  opening: { readonly at: number; readonly for: number },
  { failoverS, topology, random }: ScenarioRequest,
): readonly [Omit<PlannedEpisode, 'fault' | 'plan'>, Json] => {
  const healed = opening.at + opening.for
  const lasts = roundSeconds(random.pick([0.05 + 0.3 * random.float(), failoverS * randomBetween(random, 1, 1.4)]))
  if (moment === 'at once') {
    const end = Math.max(opening.at + 0.15, healed + random.pick([-0.3, 0.3]))
    return [toEpisodeTimes(opening.at + 0.05, end), LAST_TARGETS]
  }
  if (moment === 'before the return')
    return [toEpisodeTimes(Math.max(opening.at + 0.05, healed - 0.2), healed + 0.1), LAST_TARGETS]
  if (moment === 'recovery') {
    const start = healed + 0.4 * random.float() ** 2
    return [
      toEpisodeTimes(start, start + lasts),
      topology.hasPrimaries && random.int(1, 3) === 1 ? 'leader' : LAST_TARGETS,
    ]
  }
  const [from, within] = moment === 'catch-up' ? [healed, failoverS / 2] : [opening.at, opening.for]
  const event =
    moment === 'new leader'
      ? ({ on: 'leader-change', plus: roundSeconds(TENURE_S * random.float() ** 2) } as const)
      : ({
          on: random.pick(['send', 'receive'] as const),
          rare: true,
          nth: random.int(1, 5),
        } as const)
  return [
    {
      ...toEpisodeTimes(from, from + within + lasts),
      aim: { ...event, within: roundSeconds(within) },
      lasts,
    },
    EVENT_NODE,
  ]
}

const planFollowUp = (
  { moment, faults }: NonNullable<Kind['followUp']>,
  round: readonly PlannedEpisode[],
  request: ScenarioRequest,
): readonly PlannedEpisode[] => {
  const { at = 0, for: length } = round.at(-1)!
  const [when, targets] = placeFollowUp(moment, { at, for: length }, request)
  // A placeholder stands for one node, or for nodes that a fault has already hit.
  const example = [request.topology.members[0]!.name]
  const cut = request.random.pick([{}, { hold: true }, ...OTHER_CUTS])
  return faults
    .flatMap((fault) => planOneOf([fault], example, request))
    .map(({ fault, plan }) => ({
      fault,
      plan: fault === 'partition' ? { ...(plan as object), ...cut } : plan,
    }))
    .filter((episode) => isEpisodePossible(episode, request))
    .map(({ fault, plan }) => ({ ...when, fault, plan: retarget(plan, targets) }))
    .filter((episode) => fitsInto(round, episode, request))
    .slice(0, 1)
}

const fitsInto = (round: readonly PlannedEpisode[], episode: PlannedEpisode, { faults }: ScenarioRequest): boolean =>
  withoutConflicts([...round, episode], faults).length > round.length

const findOpeningS = ({ role }: Strike, { failoverS, random }: ScenarioRequest): number => {
  if (role === 'all') return randomBetween(random, 0.1, 0.4)
  return role === 'leader'
    ? TENURE_S + failoverS * randomBetween(random, 0.9, 1.3)
    : failoverS * 6 ** randomBetween(random, -1, 0.6)
}

/** @returns the episodes, and the time at which the next round may begin */
const generateRound = ({ prelude, opening, followUp, isHurried }: Kind, start: number, request: RoundRequest) => {
  const { failoverS, random } = request
  const opened = start + (prelude ? PRELUDE_S : 0)
  const healed = opened + findOpeningS(opening, request)
  const main = planStrike(opening, request).map((one) => ({
    ...toEpisodeTimes(opened, healed),
    ...one,
  }))
  // The prelude lasts into the opening if the two may overlap.
  const before = (prelude ? planStrike(prelude, request) : [])
    .flatMap((one) =>
      [opened + (healed - opened) * random.pick([0.1, 1]), opened].map((end) => ({
        ...toEpisodeTimes(start, end),
        ...one,
      })),
    )
    .filter((episode) => fitsInto(main, episode, request))
    .slice(0, 1)
  const round = [...before, ...main]
  const episodes = [...round, ...(followUp && main.length > 0 ? planFollowUp(followUp, round, request) : [])]
  const end = Math.max(healed, ...episodes.map(({ at = 0, for: length }) => at + length))
  const electionS = opening.role === 'all' ? failoverS + TENURE_S : 0
  return {
    episodes,
    next: end + electionS + (isHurried ? 0 : failoverS * randomBetween(random, 0.2, 0.7)),
  }
}

/**
 * A restart clears a node's memory, and with it the harm that an earlier round has done there. So a third of the runs
 * have none.
 */
const drawFaults = ({ faults, random }: RoundsRequest): RoundsRequest['faults'] => {
  const harmless = [...faults].filter(([name, { acts }]) => acts === 'links' || name === 'pause')
  return harmless.length > 0 && random.int(1, 3) === 1 ? new Map(harmless) : faults
}

const planLatency = (share: number, request: ScenarioRequest): readonly PlannedEpisode[] => {
  const ms = Math.round(1000 * request.failoverS * share)
  const plan = { links: { of: 'all' }, ms, jitterMs: Math.floor(ms / 2), distribution: 'uniform' }
  const episode = { at: 0, for: request.timeLimitS, fault: 'slow', plan }
  return ms >= MIN_LATENCY_MS && isEpisodePossible(episode, request) ? [episode] : []
}

/** Every fourth run with rounds keeps its clients busy, so that logs grow until they are compacted. */
export const isHighLoadRun = (nth: number): boolean => nth % 4 === 3

/**
 * Generates the schedule of one run. It has no episodes if the faults or the time limit allow no round.
 * @param nth the number of such runs before it. The first run only isolates one leader after another
 */
export const generateRounds = (given: RoundsRequest, nth: number): Schedule => {
  const request = { ...given, faults: drawFaults(given) }
  const { random, topology } = request
  const rotation = nth === 0 && planStrike(ISOLATION, withFocus(request)).length > 0
  const kinds = rotation ? [{ opening: ISOLATION, isHurried: true }] : drawKinds(withFocus(request))
  if (kinds.length === 0) return { episodes: [] }
  const episodes: PlannedEpisode[] = []
  // The system elects its first leader meanwhile.
  for (let start = Math.min(request.failoverS + 1, request.timeLimitS / 4), misses = 0; misses < 3; ) {
    const round = generateRound(random.pick(kinds), start, withFocus(request))
    if (
      round.episodes.some(({ at = 0, for: length }) => at + length > request.timeLimitS) ||
      round.next > 2 * request.timeLimitS
    )
      misses++
    else {
      episodes.push(...round.episodes)
      start = round.next
    }
  }
  if (episodes.length === 0 || request.isEven) return { episodes }
  const latency = planLatency(rotation ? 0.015 : random.pick(LATENCIES), request)
  const hasBursts = topology.hasPrimaries && !isHighLoadRun(nth)
  return { ...(hasBursts && { load: 'bursts' }), episodes: [...latency, ...episodes] }
}
