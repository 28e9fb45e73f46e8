/** The schedules of hunts in the simulation: a pattern of faults, a background fault, and faults aimed at messages. */

import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { MessageTrigger, PlannedEpisode, Schedule } from '../../../results/contracts/schedule.ts'
import type { Random } from '../../plugin/random.ts'
import { EVENT_NODE, EVENT_PEER } from '../../run/schedule/aim.ts'
import { faultNames } from '../../run/schedule/built-in.ts'
import { limitEpisodeCounts } from '../../run/schedule/generate.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { drawLogUniform, drawPattern, type PatternRequest } from './patterns.ts'

export const generateHuntSchedule = (request: PatternRequest): Schedule => {
  const isAllowed = ({ fault, plan }: PlannedEpisode) => !request.faults.get(fault)!.refuses?.(plan, request.topology)
  const keepAllowed = (episodes: readonly PlannedEpisode[]) =>
    limitEpisodeCounts({ episodes: episodes.filter(isAllowed) }, request).episodes
  const disorder = keepAllowed(drawBackgroundFault(request))
  // The evidence of a fault could not be told from that of a similar one in the background.
  const faults = new Map([...request.faults].filter(([name]) => disorder.length === 0 || !(name in BACKGROUND_FAULTS)))
  return { episodes: [...disorder, ...keepAllowed(drawPattern({ ...request, faults }))] }
}

/** Mild faults: on all links, or on one node's disk, so that it persists data later than the others. */
const BACKGROUND_FAULTS: Readonly<Record<string, (random: Random) => Json>> = {
  slow: (random) => {
    const ms = random.pick([5, 10, 20])
    return { links: { of: 'all' }, ms, jitterMs: ms, distribution: 'pareto' }
  },
  reorder: (random) => {
    const [percent, gapMs] = [random.pick([5, 25]), random.pick([20, 100, 300])]
    return { links: { of: 'all' }, percent, gapMs }
  },
  loss: (random) => ({ links: { of: 'all' }, percent: random.pick([5, 20]) }),
  'disk-slow': (random) => ({ targets: 'one', bytesPerSecond: random.pick([16_384, 65_536, 262_144]) }),
}

/**
 * Gives half of the runs a background fault that lasts throughout: messages are delayed, reordered or lost, or one disk
 * is slow. Many bugs appear only if a delay coincides with another fault.
 */
const drawBackgroundFault = ({ faults, timeLimitS, random }: PatternRequest): readonly PlannedEpisode[] => {
  const chance = random.fork('disorder')
  const names = Object.keys(BACKGROUND_FAULTS).filter((name) => faults.has(name))
  if (names.length === 0 || chance.int(0, 1) === 0) return []
  const fault = chance.pick(names)
  return [{ at: 0, for: timeLimitS, fault, plan: BACKGROUND_FAULTS[fault]!(chance) }]
}

const { kill, partition, pause, powerFailure } = faultNames

/** The faults that can be aimed, each as often as it is to be drawn. */
const AIMED_FAULTS = [...Array<string>(6).fill(powerFailure), ...Array<string>(3).fill(partition), pause, kill]

/** The faults that can take the other end of the message away. Healing a kill would also restart the first node. */
const PEER_FAULTS = [pause, partition]

/** How long an episode waits for its event, s. */
const WINDOW_S = { from: 1, to: 2.5 }
/** How long the fault then lasts, s. The peer stays away longer, so that the others must go on without it. */
const LASTS_S = { [EVENT_NODE]: { from: 0.02, to: 1.2 }, [EVENT_PEER]: { from: 0.4, to: 2 } }

/** An episode waits for at most this many matching messages. Small numbers are more likely. */
const MAX_NTH = 8

/**
 * Some bugs need a fault within one sync, or between two messages of an election. So timed faults cause elections and
 * recoveries, and aimed faults wait for their rare messages. Undefined if none of the request's faults can be aimed.
 */
export const generateEventSchedule = (request: PatternRequest): Schedule | undefined => {
  const { faults, topology, timeLimitS } = request
  const chance = request.random.fork('events')
  const possible = AIMED_FAULTS.filter((name) => faults.has(name))
  if (possible.length === 0 || topology.members.length < 2) return undefined
  const fault = chance.pick(possible)
  const others = PEER_FAULTS.filter((name) => name !== fault && faults.has(name))
  const peerFault = others.length > 0 && chance.int(1, 3) > 1 ? chance.pick(others) : undefined
  // Two episodes of one fault cannot overlap, so the timed schedule does without the aimed faults.
  const rest = new Map([...faults].filter(([name]) => name !== fault && name !== peerFault))
  // Relays cause the most elections among nodes whose data differ.
  const kind = chance.pick([request.kind, 'relays'] as const)
  const timed = generateHuntSchedule({ ...request, kind, faults: rest }).episodes
  // Without a timed fault, a run in which no event happens would have tested nothing.
  if (timed.length === 0) return undefined
  const selector = drawSelector(fault === powerFailure, chance)
  const aimed = drawWindows(timed, timeLimitS, chance).flatMap((window): PlannedEpisode[] => {
    const nth = Math.floor(drawLogUniform({ from: 1, to: MAX_NTH + 1 }, chance))
    const aim = { ...selector, ...(nth > 1 && { nth }) }
    const hit = (name: string, target: keyof typeof LASTS_S): PlannedEpisode => ({
      ...window,
      aim,
      lasts: roundSeconds(drawLogUniform(LASTS_S[target], chance)),
      fault: name,
      plan: drawPlan(name, target, chance),
    })
    return [hit(fault, EVENT_NODE), ...(peerFault ? [hit(peerFault, EVENT_PEER)] : [])]
  })
  return { episodes: [...timed, ...aimed].toSorted((a, b) => a.at! - b.at!) }
}

/** A power failure matters only with unsynced writes. Any other fault on a common message is like a timed one. */
const drawSelector = (needsWrites: boolean, chance: Random): MessageTrigger => {
  if (!needsWrites) return { on: chance.pick(['send', 'receive'] as const), rare: true }
  const on = chance.pick(['send', 'receive', 'receive'] as const)
  return { on, unsynced: true, ...(chance.int(1, 4) > 1 && { rare: true as const }) }
}

/** With `hold`, the message that is under way arrives late. With `mute`, it is lost. */
const drawPlan = (fault: string, targets: string, chance: Random): Json => {
  if (fault !== partition) return { targets }
  const ways = [{ hold: true }, { hold: true }, {}, { shape: chance.pick(['mute', 'deaf']) }]
  return { shape: 'isolate', targets, ...chance.pick<object>(ways) }
}

/** Draws spans of time that do not overlap. Most of them begin when a timed fault begins or ends. */
const drawWindows = (timed: readonly PlannedEpisode[], timeLimitS: number, chance: Random) => {
  const edges = timed.flatMap((one) => [one.at!, one.at! + one.for]).toSorted((a, b) => a - b)
  const windows = []
  for (let free = 0; ;) {
    const edge = chance.int(1, 4) > 1 ? edges.find((time) => time >= free) : undefined
    const at = roundSeconds(edge ?? free)
    const length = roundSeconds(Math.min(drawLogUniform(WINDOW_S, chance), timeLimitS - at))
    if (length < WINDOW_S.from / 2) return windows
    windows.push({ at, for: length })
    free = at + length
  }
}
