/**
 * Draws overlapping faults for hunts in the simulation. There are four kinds:
 *
 * - storm: short faults of several kinds overlap and follow each other, so that they hit during recovery.
 * - strikes: two or more faults hit one node, then the next node.
 * - relays: one minority after another is unavailable, so the quorum keeps changing.
 * - flickers: a node's links fail repeatedly, too briefly for a timeout.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../../results/schedule.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import { limitEpisodeCounts } from '../../run/schedule/generate.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import * as aimed from './aimed-schedules.ts'

export interface HuntScheduleRequest extends aimed.SameTargetScheduleRequest {
  readonly kind: keyof typeof overlapping
}

export const generateHuntSchedule = (request: HuntScheduleRequest): Schedule => {
  const disorder = withoutRefused(drawBackgroundFault(request), request).episodes
  // The evidence of a fault could not be told from that of a similar one in the background.
  const faults = new Map([...request.faults].filter(([name]) => disorder.length === 0 || !(name in BACKGROUND_FAULTS)))
  const { episodes } = withoutRefused(overlapping[request.kind]({ ...request, faults }).episodes, request)
  return { episodes: [...disorder, ...episodes] }
}

/** Leaves out episodes that this cluster does not allow, such as a partition of a single node. */
const withoutRefused = (episodes: readonly PlannedEpisode[], request: HuntScheduleRequest): Schedule => {
  const isAllowed = ({ fault, plan }: PlannedEpisode): boolean =>
    request.faults.get(fault)!.refuses?.(plan, request.topology) === undefined
  return limitEpisodeCounts({ episodes: episodes.filter(isAllowed) }, request)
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
const drawBackgroundFault = ({ faults, timeLimitS, random }: HuntScheduleRequest): readonly PlannedEpisode[] => {
  const chance = random.fork('disorder')
  const names = Object.keys(BACKGROUND_FAULTS).filter((name) => faults.has(name))
  if (names.length === 0 || chance.int(0, 1) === 0) return []
  const fault = chance.pick(names)
  return [{ at: 0, for: timeLimitS, fault, plan: BACKGROUND_FAULTS[fault]!(chance) }]
}

/** Number of different faults in a storm. */
const KINDS = { from: 2, to: 4 }
/** The lengths of its faults, and of the pauses between them. */
const STORM_S = { from: 0.03, to: 2.5 }

/** Chooses some of the faults. */
const drawFaults = ({ faults, areFaultsEven }: HuntScheduleRequest, chance: Random): ReadonlyMap<string, Fault> => {
  const left = new Map(faults)
  const weigh = (name: string): number => (areFaultsEven ? 1 : (faults.get(name)!.weight ?? 1))
  const some = new Map<string, Fault>()
  for (let kinds = chance.int(KINDS.from, KINDS.to); kinds > 0 && left.size > 0; kinds--) {
    const name = aimed.pickWeighted([...left.keys()], weigh, chance)
    some.set(name, left.get(name)!)
    left.delete(name)
  }
  return some
}

/** Generates many short faults. They overlap unless they act on the same thing: links, disks, clocks or nodes. */
const drawStorm = (request: HuntScheduleRequest): Schedule => {
  const { topology, timeLimitS, random } = request
  const faults = drawFaults(request, random.fork('kinds'))
  const groups = new Map<string, string[]>()
  for (const [name, { acts = 'node' }] of faults) groups.set(acts, [...(groups.get(acts) ?? []), name])
  const episodes = [...groups].flatMap(([group, names]) => {
    const chance = random.fork(group)
    const counts = new Map<string, number>()
    const draw = (): number => roundSeconds(aimed.drawLogUniform(STORM_S, chance))
    const some: PlannedEpisode[] = []
    for (let at = draw(), length = draw(); at + length <= timeLimitS; length = draw()) {
      const fault = chance.pick(names)
      const nth = counts.get(fault) ?? 0
      counts.set(fault, nth + 1)
      const plan = faults.get(fault)!.plan(topology, chance.fork(`${fault}/${nth}`), nth)
      some.push({ at, for: length, fault, plan })
      at = roundSeconds(at + length + draw())
    }
    return some
  })
  return { episodes: episodes.sort((a, b) => a.at! - b.at!) }
}

const overlapping = {
  storm: drawStorm,
  strikes: aimed.generateDegradeAndStopSchedule,
  relays: aimed.generateQuorumShiftSchedule,
  flickers: aimed.generateLinkFlapSchedule,
}
