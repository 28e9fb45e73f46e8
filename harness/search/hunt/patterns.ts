/** The patterns of overlapping faults for hunts in the simulation. */

import { appendTo } from '../../../checkers/core/maps.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Random } from '../../plugin/random.ts'
import type { Topology } from '../../plugin/topology.ts'
import { builtIn, faultNames } from '../../run/schedule/built-in.ts'
import type { ScheduleRequest } from '../../run/schedule/generate.ts'
import { minorityOf, retarget, type Targets } from '../../run/schedule/targets.ts'
import { roundSeconds } from '../../run/schedule/times.ts'

export interface PatternRequest extends ScheduleRequest {
  readonly kind: keyof typeof PATTERNS
  /** Whether faults are chosen uniformly. Otherwise those that have found the most bugs are likelier. */
  readonly areFaultsEven: boolean
}

type Span = { readonly from: number; readonly to: number }

export const drawLogUniform = ({ from, to }: Span, chance: Random): number => from * (to / from) ** chance.float()

/** @param weigh returns a whole number */
export const pickWeighted = <T>(items: readonly T[], weigh: (item: T) => number, chance: Random): T =>
  chance.pick(items.flatMap((item) => Array<T>(weigh(item)).fill(item)))

const pickFault = (names: readonly string[], { faults, areFaultsEven }: PatternRequest, chance: Random): string =>
  pickWeighted(names, (name) => (areFaultsEven ? 1 : (faults.get(name)!.weight ?? 1)), chance)

const STALL = 'disk-stall'

/** Builds a schedule from episodes that target chosen nodes. */
class ScheduleBuilder {
  readonly episodes: PlannedEpisode[] = []
  /** Faults that stop nodes. */
  readonly stopFaults: readonly string[]
  /** Faults that leave a node running, in groups: link faults, disk faults, and clock or resource faults. */
  private readonly degradingFaults: readonly (readonly string[])[]

  constructor(
    private readonly request: PatternRequest,
    private readonly chance: Random,
  ) {
    const findPart = (name: string): string => (name === STALL ? 'disk' : (request.faults.get(name)!.acts ?? 'node'))
    const namesOf = (...parts: string[]) => [...request.faults.keys()].filter((name) => parts.includes(findPart(name)))
    this.stopFaults = namesOf('node')
    const groups = [namesOf('links'), namesOf('disk'), namesOf('clock', 'resources')]
    this.degradingFaults = groups.filter(({ length }) => length > 0)
  }

  /**
   * Adds a fault that leaves the node running, and returns the node faults that may follow it. After a disk fault it
   * prefers a power failure, which loses much data only while the disk is slow.
   */
  addDegradingFault(from: number, lengthS: number, victims: Json): readonly string[] {
    if (this.degradingFaults.length === 0) return this.stopFaults
    const group = this.chance.pick(this.degradingFaults)
    this.add(group, from, lengthS, victims, true)
    const takesData = group.includes(STALL) && this.stopFaults.includes(faultNames.powerFailure)
    return takesData && this.chance.int(1, 3) > 1 ? [faultNames.powerFailure] : this.stopFaults
  }

  /** Adds a fault with this plan, unless it would end too late or the same fault is active then. */
  addPlanned(fault: string, from: number, lengthS: number, plan: Json): void {
    const [at, length] = [roundSeconds(from), roundSeconds(lengthS)]
    const isActive = this.episodes.some((one) => one.fault === fault && one.at! < at + length && at < one.at! + one.for)
    if (at + length > this.request.timeLimitS || isActive) return
    this.episodes.push({ at, for: length, fault, plan })
  }

  /** Adds one of these faults with a random plan. */
  add(some: readonly string[], from: number, lengthS: number, victims: Json, isEven = false): void {
    const { faults, topology } = this.request
    if (some.length === 0) return
    const fault = isEven ? this.chance.pick(some) : pickFault(some, this.request, this.chance)
    const { plan, refuses, needs } = faults.get(fault)!
    // Choose among the fault's first few plans, which are the most typical.
    const nth = this.chance.int(0, 5)
    const drawn = plan(topology, this.chance.fork(`${fault}/${this.episodes.length}`), nth)
    // File damage is permanent: if it moved from node to node, it would reach a majority.
    const aimed = needs.includes('files') ? drawn : retarget(drawn, victims)
    const isPossible = refuses?.(aimed, topology) === undefined
    this.addPlanned(fault, from, lengthS, isPossible ? aimed : drawn)
  }
}

type Pattern = (builder: ScheduleBuilder, request: PatternRequest, chance: Random) => void

/** How long a node is degraded, how long it is stopped, and the gaps between faults; s. */
const DEGRADED_S = { from: 0.2, to: 2 }
const STOP_S = { from: 0.03, to: 0.6 }
const GAP_S = { from: 0.03, to: 1 }
const MAX_STOPS = 3

/**
 * Strikes one node after another. The node gets a link, disk or clock fault, and during it or soon after, one to three
 * faults stop a node, usually the same one. For example, n2 loses packets and is then killed.
 *
 * Many bugs appear only if a node fails while it is ahead of the others or behind them.
 */
const strikes: Pattern = (builder, { topology, timeLimitS }, chance) => {
  const drawNode = (): Json => [chance.pick(topology.members).name]
  const drawVictim = (): Json => (topology.hasPrimaries && chance.int(0, 1) === 0 ? 'primary' : drawNode())
  for (let at = drawLogUniform(GAP_S, chance); at < timeLimitS; at += drawLogUniform(GAP_S, chance)) {
    const victim = drawVictim()
    const degradedS = drawLogUniform(DEGRADED_S, chance)
    const stopFaults = builder.addDegradingFault(at, degradedS, victim)
    let next = at + drawLogUniform(GAP_S, chance)
    for (let blow = chance.int(1, MAX_STOPS); blow > 0; blow--) {
      const stopS = drawLogUniform(STOP_S, chance)
      builder.add(stopFaults, next, stopS, chance.int(1, 3) === 1 ? drawNode() : victim)
      next += stopS + drawLogUniform(GAP_S, chance)
    }
    at = Math.max(at + degradedS, next)
  }
}

/** How long a minority is unavailable, and how near its return another node stops; s. */
const UNAVAILABLE_S = { from: 0.1, to: 2 }
const AROUND_S = 0.3

/**
 * Tests quorum intersection. A minority is unavailable while the others carry on. Then it returns and another minority
 * becomes unavailable, and at about that moment a node in both quorums often stops.
 *
 * For example, n1 is isolated while n2 and n3 acknowledge a write. Then n1 returns, n3 is isolated, and n2 loses power.
 * If n2 had not synced the write, the new quorum of n1 and n2 does not have it.
 */
const relays: Pattern = (builder, { faults, topology, timeLimitS }, chance) => {
  const ways = [faultNames.partition, faultNames.pause, faultNames.kill].filter((name) => faults.has(name))
  const names = drawReplicas(topology, chance)
  let away: readonly string[] = []
  for (let at = drawLogUniform(GAP_S, chance); at < timeLimitS;) {
    const present = chance.shuffle(names.filter((name) => !away.includes(name)))
    away = present.splice(0, chance.int(1, Math.max(1, minorityOf(names.length))))
    const awayS = drawLogUniform(UNAVAILABLE_S, chance)
    if (ways.length > 0 && away.length > 0) {
      const way = chance.pick(ways)
      builder.addPlanned(way, at, awayS, way === faultNames.partition ? builtIn.isolate(away).plan : { targets: away })
    }
    const isPrimary = topology.hasPrimaries && chance.int(0, 1) === 0
    const crossing = isPrimary ? 'primary' : [present[0] ?? away[0] ?? names[0]!]
    const change = at + awayS
    // Half of the time, add a link or disk fault, so that the node has unreplicated or unsynced writes when it stops.
    const isDegraded = chance.int(0, 1) === 0
    const stopFaults = isDegraded ? builder.addDegradingFault(at, awayS + AROUND_S, crossing) : builder.stopFaults
    const around = Math.max(0, change + AROUND_S * (2 * chance.float() - 1))
    if (chance.int(1, 3) > 1) builder.add(stopFaults, around, drawLogUniform(STOP_S, chance), crossing)
    at += awayS + (chance.int(0, 1) === 0 ? 0 : drawLogUniform(GAP_S, chance))
  }
}

/** How long `flickers` keeps a node's links down, and then up; s. */
const FLICKER_S = { from: 0.03, to: 0.15 }
const MAX_FLICKERS = 4

/**
 * Tests retransmission and the handling of gaps. A node's links fail a few times, too briefly for a timeout, so some of
 * its messages are lost while later ones arrive. Often the node then stops before it can resend them. In some rounds
 * all nodes restart first, so that the links fail while they reconnect.
 */
const flickers: Pattern = (builder, { faults, topology, timeLimitS }, chance) => {
  const addFlicker = (at: number, lengthS: number, targets: Targets): void => {
    if (faults.has(faultNames.loss) && chance.int(0, 1) === 0)
      builder.addPlanned(faultNames.loss, at, lengthS, builtIn.loss(targets, 60).plan)
    else if (faults.has(faultNames.partition))
      builder.addPlanned(
        faultNames.partition,
        at,
        lengthS,
        builtIn.isolate(targets, chance.pick(['mute', 'isolate'])).plan,
      )
  }
  for (let at = drawLogUniform(GAP_S, chance); at < timeLimitS; at += drawLogUniform(GAP_S, chance)) {
    const isPrimary = topology.hasPrimaries && chance.int(1, 3) > 1
    const victim = isPrimary ? 'primary' : [chance.pick(topology.members).name]
    if (!isPrimary && chance.int(0, 1) === 0) {
      const downS = drawLogUniform(STOP_S, chance)
      builder.add(builder.stopFaults, at, downS, 'all')
      at += downS
    }
    for (let left = chance.int(1, MAX_FLICKERS); left > 0; left--) {
      const lengthS = drawLogUniform(FLICKER_S, chance)
      addFlicker(at, lengthS, victim)
      at += lengthS + drawLogUniform(FLICKER_S, chance) * (left > 1 ? 1 : chance.float() / 4)
    }
    if (chance.int(0, 1) === 0) continue
    const stopS = drawLogUniform(STOP_S, chance)
    builder.add(builder.stopFaults, at, stopS, victim)
    at += stopS
  }
}

/** Chooses the nodes to treat as replicas: all nodes, or those of one role that has at least three. */
const drawReplicas = ({ members }: Topology, chance: Random): readonly string[] => {
  const roles = [...new Set(members.map(({ role }) => role))]
  const groups = roles.map((role) => members.filter((member) => member.role === role))
  const large = groups.filter(({ length }) => length > 2)
  return chance.pick([members, ...large]).map(({ name }) => name)
}

/** The number of different faults in a storm; and their lengths and pauses, s. */
const STORM = { kinds: { from: 2, to: 4 }, lengthS: { from: 0.03, to: 2.5 } }

/** Many short faults hit during recovery. They overlap unless they act on the same: links, disks, clocks or nodes. */
const storm: Pattern = ({ episodes }, request) => {
  const { faults, topology, timeLimitS, random } = request
  const [left, groups, kinds] = [new Set(faults.keys()), new Map<string, string[]>(), random.fork('kinds')]
  for (let count = kinds.int(STORM.kinds.from, STORM.kinds.to); count > 0 && left.size > 0; count--) {
    const name = pickFault([...left], request, kinds)
    left.delete(name)
    appendTo(groups, faults.get(name)!.acts ?? 'node', name)
  }
  for (const [group, names] of groups) {
    const chance = random.fork(group)
    const draw = (): number => roundSeconds(drawLogUniform(STORM.lengthS, chance))
    for (let at = draw(), length = draw(); at + length <= timeLimitS; length = draw()) {
      const fault = chance.pick(names)
      const nth = episodes.filter((one) => one.fault === fault).length
      const plan = faults.get(fault)!.plan(topology, chance.fork(`${fault}/${nth}`), nth)
      episodes.push({ at, for: length, fault, plan })
      at = roundSeconds(at + length + draw())
    }
  }
}

const PATTERNS = { storm, strikes, relays, flickers }

export const drawPattern = (request: PatternRequest): readonly PlannedEpisode[] => {
  const chance = request.random.fork(request.kind)
  const builder = new ScheduleBuilder(request, chance)
  PATTERNS[request.kind](builder, request, chance)
  return builder.episodes.toSorted((a, b) => a.at! - b.at!)
}
