/**
 * Draws random fault schedules for hunts. There are several kinds, because each finds bugs that the others miss: some
 * bugs need one long fault, others need two faults at the right moment.
 *
 * - turns: faults alternate with quiet windows, as in an ordinary test.
 * - storm: short faults of several kinds overlap and follow each other, so that they hit during recovery.
 * - strikes: two or more faults hit one node, then the next node.
 * - relays: one minority after another is unavailable, so the quorum keeps changing.
 * - flickers: a node's links fail repeatedly, too briefly for a timeout.
 * - template: a schedule from a known bug, scaled to the run's length.
 */

import type { OptionValue } from '../../../checkers/core/options.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../../results/schedule.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Option } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import type { Template } from '../../plugin/template.ts'
import type { Topology } from '../../plugin/topology.ts'
import { generateSchedule, limitEpisodeCounts, mayOverlap } from '../../run/schedule/generate.ts'
import { earliestStarts, roundSeconds } from '../../run/schedule/times.ts'
import * as aimed from './aimed-schedules.ts'

/** `turns`, `storm`, `strikes`, `relays`, `flickers`, or a template by its name. */
export type ScheduleKind = 'turns' | keyof typeof overlapping | { readonly template: string }

export interface HuntScheduleRequest extends aimed.SameTargetScheduleRequest {
  readonly kind: ScheduleKind
  readonly templates: ReadonlyMap<string, Template>
}

export const generateHuntSchedule = (request: HuntScheduleRequest): Schedule => {
  const { kind, templates } = request
  if (kind === 'turns') return generateSchedule(request)
  const disorder = withoutRefused(drawBackgroundFault(request), request).episodes
  // The evidence of a fault could not be told from that of a similar one in the background.
  const isVerifiable = (name: string): boolean => disorder.length === 0 || !(name in BACKGROUND_FAULTS)
  const faults = new Map([...request.faults].filter(([name]) => isVerifiable(name)))
  const { episodes } =
    typeof kind === 'string'
      ? withoutRefused(overlapping[kind]({ ...request, faults }).episodes, request)
      : drawFromTemplate(templates.get(kind.template)!, request)
  const isEachVerifiable = episodes.every(({ fault }) => isVerifiable(fault))
  return { episodes: [...(isEachVerifiable ? disorder : []), ...episodes] }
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

/** Chooses some of the faults. */
const drawFaults = ({ faults, areFaultsEven }: HuntScheduleRequest, chance: Random): ReadonlyMap<string, Fault> => {
  const left = new Map(faults)
  const some = new Map<string, Fault>()
  for (let kinds = chance.int(KINDS.from, KINDS.to); kinds > 0 && left.size > 0; kinds--) {
    const name = aimed.pickWeighted(
      [...left.keys()],
      (one) => (areFaultsEven ? 1 : (left.get(one)!.weight ?? 1)),
      chance,
    )
    some.set(name, left.get(name)!)
    left.delete(name)
  }
  return some
}

/** Generates many short faults. They overlap unless they act on the same thing: links, disks, clocks or nodes. */
const drawStorm = (request: HuntScheduleRequest): Schedule => {
  const { topology, timeLimitS, random, stormS = aimed.STORM_DURATIONS_S } = request
  const faults = drawFaults(request, random.fork('kinds'))
  const groups = new Map<string, string[]>()
  for (const [name, { acts = 'node' }] of faults) groups.set(acts, [...(groups.get(acts) ?? []), name])
  const episodes = [...groups].flatMap(([group, names]) => {
    const chance = random.fork(group)
    const counts = new Map<string, number>()
    const draw = (): number => roundSeconds(aimed.drawLogUniform(stormS, chance))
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

/** Templates are designed for runs of about this length, s. */
const TEMPLATE_S = 60

/** Scales a template to the run's length, with random parameters. Drops episodes that would end too late. */
const drawFromTemplate = (
  { parameters, schedule }: Template,
  { topology, timeLimitS, random }: HuntScheduleRequest,
): Schedule => {
  const values = Object.entries(parameters).map(
    ([name, parameter]) => [name, drawParameter(parameter, timeLimitS / TEMPLATE_S, random)] as const,
  )
  const { episodes } = schedule(Object.fromEntries(values), { topology, random: random.fork('template') })
  return { episodes: [...endingInTime(episodes, timeLimitS)] }
}

/** A number ranges from a third to three times its default, times `scale`. */
const drawParameter = (parameter: Option, scale: number, random: Random): OptionValue => {
  if (parameter.type === 'flag') return random.int(0, 1) === 1
  if (parameter.type !== 'integer' && parameter.type !== 'number') return parameter.default
  const value = parameter.default * scale * 3 ** (2 * random.float() - 1)
  const rounded = parameter.type === 'integer' ? Math.max(1, Math.round(value)) : roundSeconds(value)
  return Math.min(parameter.max, Math.max(parameter.min, rounded))
}

/** Cuts the list at the first episode that cannot end in time. The later ones may depend on it. */
const endingInTime = (episodes: readonly PlannedEpisode[], timeLimitS: number): readonly PlannedEpisode[] => {
  const starts = earliestStarts(episodes)
  const late = episodes.findIndex(
    ({ for: length, until }, place) => (starts[place] ?? 0) + (until === undefined ? length : 0) > timeLimitS,
  )
  return late === -1 ? episodes : episodes.slice(0, late)
}

/** The templates that work on this cluster and use only these faults. */
export const listPossibleTemplates = (
  templates: ReadonlyMap<string, Template>,
  faults: readonly string[],
  topology: Topology,
  random: Random,
): readonly string[] =>
  [...templates].flatMap(([name, { needs, parameters, schedule }]) => {
    if (topology.members.length < (needs.nodes ?? 1)) return []
    if (needs.primaries === true && !topology.hasPrimaries) return []
    if (needs.membership === true && topology.hasMembership !== true) return []
    const usual = Object.entries(parameters).map(([key, one]) => [key, one.default] as const)
    const { episodes } = schedule(Object.fromEntries(usual), { topology, random })
    return episodes.every(({ fault }) => faults.includes(fault)) ? [name] : []
  })

/**
 * Leaves out episodes that conflict with an earlier one in the list: the same fault at the same time, or a stopped node
 * whose disk, clock or resources could not be measured. Schedules with triggers have no known times and stay as they
 * are.
 */
export const withoutConflicts = (
  episodes: readonly PlannedEpisode[],
  faults: ReadonlyMap<string, Fault>,
): readonly PlannedEpisode[] => {
  if (episodes.some(({ at }) => at === undefined)) return episodes
  const actsOnLinks = ({ fault }: PlannedEpisode) => faults.get(fault)!.acts === 'links'
  const kept: PlannedEpisode[] = []
  for (const one of episodes) {
    const isFree = kept.every(
      (other) =>
        other.at! + other.for <= one.at! ||
        one.at! + one.for <= other.at! ||
        (other.fault !== one.fault && (actsOnLinks(one) || actsOnLinks(other) || mayOverlap(one, other, faults))),
    )
    if (isFree) kept.push(one)
  }
  return kept.toSorted((a, b) => a.at! - b.at!)
}
