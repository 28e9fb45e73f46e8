/**
 * Generates a fault schedule from the seed. Faults take turns, with quiet windows in between in which the cluster
 * recovers and clients make progress: a system that never works violates nothing. Most failures need only one fault at
 * a time (Alquraan et al., OSDI 2018), so most episodes are alone; some overlap with another fault that does not
 * interfere with the first.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../../results/contracts/schedule.ts'
import { UsageError } from '../../base/errors.ts'
import { random as stream } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import type { Topology } from '../../plugin/topology.ts'
import { checkEffects } from './effects.ts'
import { roundSeconds } from './times.ts'

/** Length of an episode and of the quiet window after it, in s, for runs of a minute or more. */
const FAULT_S = { from: 6, to: 10 }
const QUIET_S = { from: 4, to: 7 }

const MAELSTROM_INTERVAL_S = 10
/** In Maelstrom's schedule, an episode or a pause lasts at least this long, s. */
const SHORTEST_S = 0.1

/** One in this many episodes gets an overlapping episode, if another fault fits. */
const OVERLAP_ONE_IN = 4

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
  const faults = new Map([...request.faults].filter(([, fault]) => hasTargets(fault, topology)))
  const [first] = faults.values()
  if (first === undefined) return { episodes: [] }
  const alternates = topology.hasMaelstromFaults && faults.size === 1 && first.acts === 'links'
  return (alternates ? alternate : takeTurns)({ ...request, faults })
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
  const draw = ({ from, to }: { from: number; to: number }): number =>
    roundSeconds(scale * (from + random.float() * (to - from)))
  const planned = createPlanner(request)
  const overlaps = random.fork('overlaps')
  let at = draw(QUIET_S)
  for (let turn: string[] = []; ;) {
    if (turn.length === 0) turn = random.shuffle([...faults.keys()])
    const length = draw(FAULT_S)
    if (at + length > timeLimitS) return limitEpisodeCounts({ episodes }, request)
    const name = turn.shift()!
    const episode = { at, for: length, fault: name, plan: planned(name) }
    episodes.push(episode)
    if (overlaps.int(1, OVERLAP_ONE_IN) === 1) episodes.push(...overlappingEpisode(episode, request, planned, overlaps))
    at = roundSeconds(at + length + draw(QUIET_S))
  }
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

/**
 * Generates an episode of another fault that runs during `first`. Returns an empty list if no fault may overlap with
 * it.
 */
const overlappingEpisode = (
  first: PlannedEpisode & { readonly at: number },
  { faults }: ScheduleRequest,
  planned: (name: string) => Json,
  random: Random,
): readonly PlannedEpisode[] => {
  const others = [...faults.keys()].filter(
    (name) => name !== first.fault && couldOverlap(faults.get(first.fault)!, faults.get(name)!),
  )
  if (others.length === 0) return []
  const fault = random.pick(others)
  const at = roundSeconds(first.at + (0.1 + 0.3 * random.float()) * first.for)
  const length = roundSeconds(0.5 * first.for)
  const second = { at, for: length, fault, plan: planned(fault) }
  return mayOverlap(first, second, faults) ? [second] : []
}

const couldOverlap = (a: Fault, b: Fault): boolean => a.acts !== undefined && b.acts !== undefined && a.acts !== b.acts

/** Whether two episodes of different faults may overlap without interfering. */
export const mayOverlap = (
  a: Pick<PlannedEpisode, 'fault' | 'plan'>,
  b: Pick<PlannedEpisode, 'fault' | 'plan'>,
  faults: ReadonlyMap<string, Fault>,
): boolean => {
  const first = faults.get(a.fault)!
  const second = faults.get(b.fault)!
  if (!couldOverlap(first, second)) return false
  if (first.acts !== 'node' && second.acts !== 'node') return true
  const hit = namedTargets(a.plan)
  const others = namedTargets(b.plan)
  // If a plan targets a role such as `leader`, the node is unknown before the run. It may be the stopped node, so
  // forbid the overlap.
  if (hit === undefined || others === undefined) return false
  return !hit.some((name) => others.includes(name))
}

/** The nodes that a plan targets by name; undefined if it names none. */
const namedTargets = (plan: Json): readonly string[] | undefined => {
  if (typeof plan !== 'object' || plan === null || !('targets' in plan)) return undefined
  const { targets } = plan
  return Array.isArray(targets) ? targets.map(String) : undefined
}
