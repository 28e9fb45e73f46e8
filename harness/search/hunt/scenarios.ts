/**
 * Schedules that lead a real system into situations that random faults rarely produce, because several faults must meet
 * in the right order. They know no system: they use roles, and measure their times in failovers.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { listRequiredAbilities } from '../../backends/needs.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import type { ScheduleRequest } from '../../run/schedule/generate.ts'
import { retarget } from '../../run/schedule/targets.ts'
import { roundSeconds } from '../../run/schedule/times.ts'

export interface ScenarioRequest extends ScheduleRequest {
  /** The abilities of the backend. */
  readonly abilities: readonly string[]
  /** How long the system takes to replace its leader, s. */
  readonly failoverS: number
}

export interface Scenario {
  /** The data types whose workloads show the typical harm best. */
  readonly dataTypes: readonly string[]
  /** Options for the workloads that have them, unless the user has set them. */
  readonly options?: OptionTexts
  readonly suitsOneNode?: true
  /** Returns no episodes if the faults, the cluster or the time limit do not allow this scenario. */
  generate(request: ScenarioRequest): readonly PlannedEpisode[]
}

/** Whether the hunt may use this fault, and both the cluster and the backend allow this plan. */
export const isEpisodePossible = (
  episode: Pick<PlannedEpisode, 'fault' | 'plan'>,
  { faults, topology, abilities }: ScenarioRequest,
): boolean => {
  const fault = faults.get(episode.fault)
  if (fault === undefined || fault.refuses?.(episode.plan, topology) !== undefined) return false
  const needs = listRequiredAbilities({ episodes: [{ at: 0, for: 1, ...episode }] }, faults)
  return needs[episode.fault]!.every((need) => abilities.includes(need))
}

/** Plans one of these faults on the targets. Returns nothing if none of them is possible. */
export const planOneOf = (
  names: readonly string[],
  targets: Json,
  request: ScenarioRequest,
): readonly Pick<PlannedEpisode, 'fault' | 'plan'>[] => {
  const { faults, topology, random } = request
  const planned = random.shuffle(names).flatMap((fault) => {
    const drawn = faults.get(fault)?.plan(topology, random, 0)
    if (drawn === undefined) return []
    const plan = fault === 'partition' ? { shape: 'isolate', targets } : retarget(drawn, targets)
    return [{ fault, plan }]
  })
  return planned.filter((episode) => isEpisodePossible(episode, request)).slice(0, 1)
}

export const randomBetween = (random: Random, from: number, to: number): number => from + random.float() * (to - from)

/**
 * The times of an episode. Its end is rounded, not its length, so that it never overlaps an episode that begins there.
 */
export const toEpisodeTimes = (from: number, to: number): { readonly at: number; readonly for: number } => ({
  at: roundSeconds(from),
  for: roundSeconds(roundSeconds(to) - roundSeconds(from)),
})

/** The time in which a system serves clients between two rounds, s. */
const REST_S = 1

/** Repeats a round of timed episodes as often as it fits into the run. */
const repeatRounds = (
  { timeLimitS }: ScenarioRequest,
  generateRound: (startS: number) => readonly PlannedEpisode[],
  restS = REST_S,
): readonly PlannedEpisode[] => {
  const episodes: PlannedEpisode[] = []
  for (let start = REST_S; ; ) {
    const round = generateRound(start)
    const end = Math.max(...round.map(({ at, for: length }) => at! + length))
    if (round.length === 0 || end > timeLimitS) return episodes
    episodes.push(...round)
    start = end + restS
  }
}

/**
 * How long a pause outlasts the failover, s. Clients must write at the new leader meanwhile. A much longer pause would
 * let the connections between the nodes time out, and their old messages with them.
 */
const NEW_LEADER_S = { from: 0.6, to: 1.8 }
/** The idle clients of a paused node make their next call this long before it resumes, s. */
const LAST_CALL_S = 0.3

/**
 * A deposed leader wakes up and hears the past. Its links are slow, so requests and acknowledgements are under way when
 * it stops hearing from the others and is paused. After a failover it resumes. Each of its clients has just made one
 * call, and the old messages arrive: in bursts, or at the pace at which they were sent. They must not convince it that
 * it still leads.
 */
const generateStaleLeaderRound = (request: ScenarioRequest, start: number): readonly PlannedEpisode[] => {
  const { topology, failoverS, random } = request
  if (topology.members.length < 3) return []
  const targets = topology.hasPrimaries ? 'primary' : [random.pick(topology.members).name]
  const delay = (way: string, seconds: number) => {
    const ms = Math.min(60_000, Math.round(1000 * seconds))
    return {
      fault: 'slow',
      plan: { links: { of: targets, way }, ms, jitterMs: 0, distribution: 'uniform' },
    }
  }
  // The lag and the time without news both stay below the election timeout, so that the node still leads when it is
  // paused.
  const lagS = failoverS * randomBetween(random, 0.1, 0.45)
  const deaf = start + 1 + 2 * lagS
  const paused = deaf + 0.2 + failoverS * randomBetween(random, 0, 0.35)
  const resumed = paused + failoverS + randomBetween(random, NEW_LEADER_S.from, NEW_LEADER_S.to)
  const pause = { ...toEpisodeTimes(paused, resumed), fault: 'pause', plan: { targets } }
  if (!isEpisodePossible(pause, request)) return []
  const idle = random.int(1, 4) > 1 && { idleClients: roundSeconds(resumed - LAST_CALL_S - start) }
  const hold = { fault: 'partition', plan: { shape: 'isolate', targets, hold: true } }
  const backlog =
    random.int(1, 4) === 1
      ? [
          { ...toEpisodeTimes(start, resumed + REST_S), ...delay('both', lagS / 4), ...idle },
          { ...toEpisodeTimes(paused - 0.1, resumed), ...hold },
        ]
      : [
          { ...toEpisodeTimes(start, deaf - 0.01), ...delay('out', lagS), ...idle },
          { ...toEpisodeTimes(deaf, resumed + REST_S), ...delay('in', resumed - deaf) },
        ]
  return [...backlog.filter((episode) => isEpisodePossible(episode, request)), pause]
}

/** Faults that restart nodes. They appear as often as they should be chosen. */
const RESTARTS = ['kill', 'kill', 'stop', 'lose-unsynced']

/**
 * One node is away for most of the run, so it returns with an old state, and may need a snapshot. Often the others, or
 * their leader, restart after it has left and again when it returns. Then it takes part in an election, and only what
 * the others have kept on disk stops it from winning.
 */
const generateAbsence = (request: ScenarioRequest): readonly PlannedEpisode[] => {
  const { topology, timeLimitS, failoverS, random } = request
  const [away, ...others] = random.shuffle(topology.members.map(({ name }) => name))
  const [absence] = planOneOf(['partition'], [away!], request)
  const [left, back] = [REST_S + 2 * failoverS, timeLimitS - 2 * failoverS]
  if (absence === undefined || others.length < 2 || back - left < 2 * failoverS + 2) return []
  const leader = topology.hasPrimaries ? 'primary' : [away!]
  const victims = random.pick([undefined, others, others, leader])
  const add = (names: readonly string[], targets: Json | undefined, from: number, to: number) =>
    (targets === undefined ? [] : planOneOf(names, targets, request)).map((one) => ({
      ...toEpisodeTimes(from, to),
      ...one,
    }))
  return [
    // An election comes first, so that the absent node knows a later term or epoch than the first.
    ...add(['pause'], leader, REST_S / 2, REST_S / 2 + 1.3 * failoverS),
    { ...toEpisodeTimes(left, back), ...absence },
    ...add(RESTARTS, victims, left + 0.2, left + 0.7),
    ...add(RESTARTS, victims, back - 1, back + failoverS * randomBetween(random, 0.1, 1.5)),
  ]
}

/**
 * All nodes crash while they wait for their disks. A write is normally unsynced for a millisecond. Here it stays so for
 * long enough that a system which acknowledges too early does so.
 */
const generateStalledCrashRound = (request: ScenarioRequest, start: number): readonly PlannedEpisode[] => {
  const crashed = start + randomBetween(request.random, 0.3, 0.8)
  const hold = { fault: 'syscall:hold', plan: { targets: 'all', call: 'fsync', nth: 1 } }
  // A stalled disk is flushed when it is healed, so a power failure could lose no more than a kill.
  const [stall, crash] = isEpisodePossible(hold, request)
    ? [hold, 'lose-unsynced']
    : [{ fault: 'disk-stall', plan: { targets: 'all' } }, 'kill']
  const round = [
    { ...toEpisodeTimes(start, crashed + 0.3), ...stall },
    { ...toEpisodeTimes(crashed, crashed + 0.6), fault: crash, plan: { targets: 'all' } },
  ]
  return round.every((episode) => isEpisodePossible(episode, request)) ? round : []
}

export const scenarios: readonly Scenario[] = [
  {
    dataTypes: ['register'],
    // A deposed leader cannot commit a write, but it can answer a read.
    options: { 'reads-per-write': '4' },
    generate: (request) => repeatRounds(request, (start) => generateStaleLeaderRound(request, start)),
  },
  { dataTypes: ['set', 'watch'], generate: generateAbsence },
  {
    dataTypes: ['set'],
    suitsOneNode: true,
    generate: (request) =>
      repeatRounds(request, (start) => generateStalledCrashRound(request, start), REST_S + 1.5 * request.failoverS),
  },
]
