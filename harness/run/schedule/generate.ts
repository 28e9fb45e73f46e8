/**
 * Generates a fault schedule from the seed. Each fault in turn opens a time of trouble. Every other fault decides by
 * itself whether it joins, and when it begins and ends, as far as `overlap.ts` allows. Then follows a quiet window, in
 * which the cluster recovers and clients make progress: a system that never works violates nothing. An operator's
 * commands come at times of their own.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../../results/contracts/schedule.ts'
import { UsageError } from '../../base/errors.ts'
import { random as stream } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import type { Topology } from '../../plugin/topology.ts'
import { checkEffects } from './effects.ts'
import { aimPlan, destroysData, fitsPlacement, isCommand, placeDuring, readNamedTargets } from './overlap.ts'
import { namesLeader } from './targets.ts'
import { roundSeconds } from './times.ts'

/** Length of an episode and of the quiet window after it, in s, for runs of a minute or more. */
const FAULT_S = { from: 6, to: 10 }
const QUIET_S = { from: 4, to: 7 }

const MAELSTROM_INTERVAL_S = 10
/** In Maelstrom's schedule, an episode or a pause lasts at least this long, s. */
const SHORTEST_S = 0.1

/** The chance that a fault joins another one, and when it then begins, as a share of that one's length. */
const JOINING = { chance: 0.5, from: 0.1, to: 0.7 }
/** A fault gives up on joining after this many plans that do not fit. */
const MAX_JOINING_DRAWS = 5

/** The time between two uses of one command, s. A run has room for at least `MIN_COMMANDS` of the longest. */
const COMMAND_GAP_S = { from: 1, to: 8 }
const MIN_COMMANDS = 4
/** The planned length of a command, s. Its episode lasts until the command has returned. */
export const COMMAND_S = 0.01

type Span = { readonly from: number; readonly to: number }
type TimedEpisode = PlannedEpisode & { readonly at: number }

const drawBetween = ({ from, to }: Span, random: Random): number => from + random.float() * (to - from)

export interface ScheduleRequest {
  /** By name, in the order given by the user. */
  readonly faults: ReadonlyMap<string, Fault>
  readonly topology: Topology
  readonly timeLimitS: number
  /** Mean length of an episode, s. */
  readonly intervalS?: number | undefined
  readonly random: Random
}

/** Generates as many episodes as fit into the time limit, at least one for each fault. @throws UsageError */
export const generateSchedule = (request: ScheduleRequest): Schedule => {
  const { topology } = request
  const faults = new Map([...request.faults].filter(([, fault]) => !isCommand(fault) && hasTargets(fault, topology)))
  const [first] = faults.values()
  const alternates = topology.hasMaelstromFaults && faults.size === 1 && first?.acts === 'links'
  const episodes = first === undefined ? [] : (alternates ? alternate : takeTurns)({ ...request, faults }).episodes
  return { episodes: [...episodes, ...generateCommands(request)] }
}

/** Spreads the commands among the request's faults over the run. The first of each comes before the first fault. */
export const generateCommands = (request: ScheduleRequest): readonly PlannedEpisode[] => {
  const { faults, timeLimitS } = request
  const scale = Math.min(1, timeLimitS / (MIN_COMMANDS * COMMAND_GAP_S.to))
  const planned = createPlanner(request)
  // Two short forms may name the same command, whose episodes must not overlap.
  const taken = new Set<number>()
  return [...faults.keys()]
    .filter((name) => isCommand(faults.get(name)!))
    .flatMap((fault) => {
      const random = request.random.fork(`times of ${fault}`)
      const episodes: PlannedEpisode[] = []
      let at = roundSeconds(scale * COMMAND_GAP_S.from * random.float())
      while (at + COMMAND_S <= timeLimitS) {
        if (!taken.has(at)) episodes.push({ at, for: COMMAND_S, fault, plan: planned(fault) })
        taken.add(at)
        at = roundSeconds(at + COMMAND_S + scale * drawBetween(COMMAND_GAP_S, random))
      }
      return episodes
    })
}

/**
 * Whether a fault has anything to act on. With Maelstrom's faults, clients are never cut off, so a single node has no
 * links to break.
 */
const hasTargets = ({ acts }: Fault, { members, hasMaelstromFaults }: Topology): boolean =>
  !(hasMaelstromFaults && members.length === 1 && acts === 'links')

/**
 * Maelstrom's schedule, which comes from Jepsen: the fault starts immediately, and each episode and each pause lasts up
 * to twice the interval. The last episode may run to the time limit. Only such episodes expose programs that stop
 * retrying.
 */
const alternate = (request: ScheduleRequest): Schedule => {
  const { faults, timeLimitS, random } = request
  const { intervalS = Math.min(MAELSTROM_INTERVAL_S, timeLimitS / 2) } = request
  const [fault = ''] = faults.keys()
  const planned = createPlanner(request)
  const draw = (): number => roundSeconds(Math.max(SHORTEST_S, 2 * intervalS * random.float()))
  const episodes: PlannedEpisode[] = []
  for (let at = 0; at === 0 || at + SHORTEST_S < timeLimitS;) {
    const length = Math.min(draw(), roundSeconds(timeLimitS - at))
    episodes.push({ at, for: length, fault, plan: planned(fault) })
    at = roundSeconds(at + length + draw())
  }
  return { episodes }
}

const takeTurns = (request: ScheduleRequest): Schedule => {
  const { faults, timeLimitS, random } = request
  const episodes: PlannedEpisode[] = []
  // Short runs have shorter windows, so that every fault gets a turn.
  const meanS = (FAULT_S.from + FAULT_S.to) / 2
  const scale = Math.min(
    (request.intervalS ?? meanS) / meanS,
    timeLimitS / (faults.size * (FAULT_S.to + QUIET_S.to) + QUIET_S.to),
  )
  const draw = (span: Span, from = random): number => roundSeconds(scale * drawBetween(span, from))
  const planned = createPlanner(request)
  let at = draw(QUIET_S)
  for (let turn: string[] = [], turns = 1; ; turns++) {
    if (turn.length === 0) turn = random.shuffle([...faults.keys()])
    const length = draw(FAULT_S)
    if (at + length > timeLimitS) return limitEpisodeCounts({ episodes }, request)
    const name = turn.shift()!
    const together: TimedEpisode[] = [{ at, for: length, fault: name, plan: planned(name) }]
    // The faults that have not had their first turn keep the time for it.
    const latest = timeLimitS - Math.max(0, faults.size - turns) * scale * (FAULT_S.to + QUIET_S.to)
    const chance = random.fork(`joining ${turns}`)
    const joining = [...faults.keys()]
      .filter((other) => other !== name && chance.float() < JOINING.chance)
      .map((fault) => ({ fault, at: roundSeconds(at + length * drawBetween(JOINING, chance)) }))
    for (const one of joining.toSorted((a, b) => a.at - b.at)) {
      const lengthS = Math.min(draw(FAULT_S, chance), Math.floor(100 * (latest - one.at)) / 100)
      const plan = lengthS > 0 ? drawJoiningPlan(one.fault, together, request, chance) : undefined
      if (plan !== undefined) together.push({ at: one.at, for: lengthS, fault: one.fault, plan })
    }
    episodes.push(...together)
    at = roundSeconds(Math.max(...together.map((one) => one.at + one.for)) + draw(QUIET_S))
  }
}

/** Draws a plan with which a fault may join all the active episodes. Undefined if it finds none. */
const drawJoiningPlan = (
  name: string,
  active: readonly TimedEpisode[],
  { faults, topology }: ScheduleRequest,
  random: Random,
): Json | undefined => {
  const fault = faults.get(name)!
  // These are only joined by others: a fault with few episodes needs them for its turns, and a loss of data must begin
  // in a cluster that has had time to recover.
  if (fault.maxEpisodes !== undefined || destroysData(fault)) return undefined
  const placements = active.map((one) => placeDuring(faults.get(one.fault)!, fault))
  const shared = active[placements.indexOf('same-nodes')]
  for (let draw = 1; draw <= MAX_JOINING_DRAWS; draw++) {
    const drawn = fault.plan(topology, random.fork(`${name}/${draw}`), draw)
    const plan = shared === undefined ? drawn : aimPlan(name, drawn, readNamedTargets(shared.plan) ?? null)
    // There may be no leader until the active faults have ended.
    if (plan === undefined || namesLeader(plan)) continue
    const fits = active.every((one, nth) => fitsPlacement(placements[nth]!, one.plan, plan))
    if (fits && fault.refuses?.(plan, topology) === undefined) return plan
  }
  return undefined
}

/** Drops episodes beyond a fault's maximum count, such as upgrades past the last version. */
export const limitEpisodeCounts = (
  { episodes }: Schedule,
  { faults, topology }: Pick<ScheduleRequest, 'faults' | 'topology'>,
): Schedule => ({
  episodes: episodes.filter(({ fault }, place) => {
    const most = faults.get(fault)?.maxEpisodes?.(topology)
    return most === undefined || episodes.slice(0, place).filter((one) => one.fault === fault).length < most
  }),
})

/**
 * Returns a function that generates the next plan of a fault. It throws UsageError if the fault cannot run on this
 * cluster.
 */
const createPlanner = ({ faults, topology, random }: ScheduleRequest) => {
  const counts = new Map<string, number>()
  return (name: string): Json => {
    const nth = counts.get(name) ?? 0
    counts.set(name, nth + 1)
    const plan = drawPlan(faults.get(name)!, topology, random.fork(`${name}/${nth}`), nth)
    if ('refusal' in plan) throw new UsageError(`fault ${name}: ${plan.refusal}`)
    checkEffects(name, faults.get(name)!, plan.plan)
    return plan.plan
  }
}

/** After this many refused plans in a row, the fault counts as impossible on this cluster. */
const MAX_DRAWS = 20

/**
 * Generates random plans until the fault accepts one for this cluster. After `MAX_DRAWS` tries, returns the last reason
 * for refusal.
 */
const drawPlan = (
  fault: Fault,
  topology: Topology,
  random: Random,
  nth: number,
): { readonly plan: Json } | { readonly refusal: string } => {
  for (let draw = 1; ; draw++) {
    const plan = fault.plan(topology, draw === 1 ? random : random.fork(`draw ${draw}`), nth)
    const refusal = fault.refuses?.(plan, topology)
    if (refusal === undefined) return { plan }
    if (draw === MAX_DRAWS) return { refusal }
  }
}

/** Whether the fault has a valid plan for this cluster. A wipe, for example, needs a majority that stays. */
export const hasPossiblePlan = (fault: Fault, topology: Topology): boolean =>
  hasTargets(fault, topology) && 'plan' in drawPlan(fault, topology, stream(0), 0)
