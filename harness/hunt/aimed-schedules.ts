/** Random fault schedules in which several faults are aimed at the same node or quorum. */

import type { Json } from '../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule } from '../../results/schedule.ts'
import type { Fault } from '../plugin/fault.ts'
import type { Random } from '../plugin/random.ts'
import type { Topology } from '../plugin/topology.ts'
import { aimAt, minorityOf } from '../schedule/targets.ts'
import { round } from '../schedule/times.ts'

export interface AimRequest {
  /** The chosen faults by name. A storm uses some of them; a template has its own. */
  readonly faults: ReadonlyMap<string, Fault>
  readonly topology: Topology
  /** All episodes end before this time, s. */
  readonly timeLimitS: number
  /** Whether a storm chooses all faults equally often. Otherwise the faults that found most bugs come more often. */
  readonly areFaultsEven: boolean
  /** Length of a storm's faults and of the pauses between them, s; absent: that of simulated runs. */
  readonly stormS?: { readonly from: number; readonly to: number }
  readonly random: Random
}

/** Length of a storm's faults and of the pauses between them in simulations, s, with a log-uniform distribution. */
export const STORM_S = { from: 0.03, to: 2.5 }

interface Span {
  readonly from: number
  readonly to: number
}

const STALL = 'disk-stall'
const POWER_FAILURE = 'lose-unsynced'

/** Draws episodes that are aimed at certain nodes, one after the other. */
class Aim {
  readonly episodes: PlannedEpisode[] = []
  /** Faults that stop nodes. */
  readonly blows: readonly string[]
  /** Faults that leave a node running: of its links, its disk, or its clock. */
  private readonly troubles: readonly (readonly string[])[]

  constructor(
    private readonly request: AimRequest,
    private readonly chance: Random,
  ) {
    const { faults } = request
    const namesOf = (...wanted: readonly string[]): readonly string[] =>
      [...faults].flatMap(([name, { acts = 'node' }]) =>
        wanted.includes(name === STALL ? 'disk' : acts) ? [name] : [],
      )
    this.blows = namesOf('node')
    const groups = [namesOf('links'), namesOf('disk'), namesOf('clock', 'resources')]
    this.troubles = groups.filter(({ length }) => length > 0)
  }

  /** Adds trouble, and returns the faults to follow it: a power failure takes much only while the disk is slow. */
  addTrouble(from: number, lengthS: number, victims: Json): readonly string[] {
    if (this.troubles.length === 0) return this.blows
    const group = this.chance.pick(this.troubles)
    this.add(group, from, lengthS, victims, true)
    const takesData = group.includes(STALL) && this.blows.includes(POWER_FAILURE)
    return takesData && this.chance.int(1, 3) > 1 ? [POWER_FAILURE] : this.blows
  }

  /** A log-uniform duration, s. The span is that of simulations. */
  drawS({ from, to }: Span): number {
    const { stormS = STORM_S } = this.request
    const [least, most] = [Math.max(from, stormS.from), (to * stormS.to) / STORM_S.to]
    return least * (most / least) ** this.chance.float()
  }

  /** Adds a fault with this plan, unless it would end too late or the same fault is active then. */
  addPlanned(fault: string, from: number, lengthS: number, plan: Json): void {
    const [at, length] = [round(from), round(lengthS)]
    const isActive = this.episodes.some(
      (one) => one.fault === fault && one.at! < at + length && at < one.at! + one.for,
    )
    if (at + length > this.request.timeLimitS || isActive) return
    this.episodes.push({ at, for: length, fault, plan })
  }

  /** Adds one of these faults with a random plan. */
  add(
    some: readonly string[],
    from: number,
    lengthS: number,
    victims: Json,
    isEven = this.request.areFaultsEven,
  ): void {
    const { faults, topology } = this.request
    if (some.length === 0) return
    const weightOf = (name: string): number => (isEven ? 1 : (faults.get(name)!.weight ?? 1))
    const fault = this.chance.pick(some.flatMap((name) => Array<string>(weightOf(name)).fill(name)))
    const { plan, refuses, needs } = faults.get(fault)!
    // The first episodes of a fault are the usual ones.
    const nth = this.chance.int(0, 5)
    const drawn = plan(topology, this.chance.fork(`${fault}/${this.episodes.length}`), nth)
    // Damage to files stays: on one node after another, it would reach a majority.
    const aimed = needs.includes('files') ? drawn : aimAt(drawn, victims)
    const isPossible = refuses?.(aimed, topology) === undefined
    this.addPlanned(fault, from, lengthS, isPossible ? aimed : drawn)
  }

  get schedule(): Schedule {
    return { episodes: this.episodes.toSorted((a, b) => a.at! - b.at!) }
  }
}

/** Of a strike in simulations: how long the node is in trouble, each blow, and the pauses around blows and strikes; s. */
const TROUBLE_S = { from: 0.2, to: 2 }
const BLOW_S = { from: 0.03, to: 0.6 }
const GAP_S = { from: 0.03, to: 1 }

const MOST_BLOWS = 3

/**
 * Strikes one node after the other: its links, disk or clock are in trouble, and meanwhile or soon after nodes stop, mostly
 * that one. Many mistakes show only if a node fails while the others do not have what it has, or the other way round.
 */
export const drawStrikes = (request: AimRequest): Schedule => {
  const { topology, timeLimitS, random } = request
  const chance = random.fork('strikes')
  const aim = new Aim(request, chance)
  const drawNode = (): Json => [chance.pick(topology.members).name]
  const drawVictim = (): Json =>
    topology.hasPrimaries && chance.int(0, 1) === 0 ? 'primary' : drawNode()
  for (let at = aim.drawS(GAP_S); at < timeLimitS; at += aim.drawS(GAP_S)) {
    const victim = drawVictim()
    const troubleS = aim.drawS(TROUBLE_S)
    const blows = aim.addTrouble(at, troubleS, victim)
    let next = at + aim.drawS(GAP_S)
    for (let blow = chance.int(1, MOST_BLOWS); blow > 0; blow--) {
      const blowS = aim.drawS(BLOW_S)
      aim.add(blows, next, blowS, chance.int(1, 3) === 1 ? drawNode() : victim)
      next += blowS + aim.drawS(GAP_S)
    }
    at = Math.max(at + troubleS, next)
  }
  return aim.schedule
}

/** Of a relay in simulations: how long each minority is away, s, and how long before or after its return another node stops. */
const AWAY_S = { from: 0.1, to: 2 }
const AROUND_S = 0.3

/** Plans for faults that keep nodes from taking part, and leave them their data. */
const AWAY: Readonly<Record<string, (targets: readonly string[]) => Json>> = {
  partition: (targets) => ({ shape: 'isolate', targets }),
  pause: (targets) => ({ targets }),
  kill: (targets) => ({ targets }),
}

/**
 * A minority is away, and the others go on without it. Then it is back and another minority is away, and around that moment
 * a node stops that belongs to both quorums. The second quorum may lack what the first one acknowledged: the mistakes in
 * question are those that quorums which intersect should rule out.
 */
export const drawRelays = (request: AimRequest): Schedule => {
  const { faults, topology, timeLimitS, random } = request
  const chance = random.fork('relays')
  const aim = new Aim(request, chance)
  const ways = Object.keys(AWAY).filter((name) => faults.has(name))
  const names = drawReplicas(topology, chance)
  let away: readonly string[] = []
  for (let at = aim.drawS(GAP_S); at < timeLimitS; ) {
    const present = chance.shuffle(names.filter((name) => !away.includes(name)))
    away = present.splice(0, chance.int(1, Math.max(1, minorityOf(names.length))))
    const awayS = aim.drawS(AWAY_S)
    if (ways.length > 0 && away.length > 0) {
      const way = chance.pick(ways)
      aim.addPlanned(way, at, awayS, AWAY[way]!(away))
    }
    const isPrimary = topology.hasPrimaries && chance.int(0, 1) === 0
    const crossing = isPrimary ? 'primary' : [present[0] ?? away[0] ?? names[0]!]
    const change = at + awayS
    // What it acknowledged may not be safe, or not have arrived, when it stops.
    const isTroubled = chance.int(0, 1) === 0
    const blows = isTroubled ? aim.addTrouble(at, awayS + AROUND_S, crossing) : aim.blows
    const around = Math.max(0, change + AROUND_S * (2 * chance.float() - 1))
    if (chance.int(1, 3) > 1) aim.add(blows, around, aim.drawS(BLOW_S), crossing)
    at += awayS + (chance.int(0, 1) === 0 ? 0 : aim.drawS(GAP_S))
  }
  return aim.schedule
}

/** Of a flicker in simulations: how long a node's links are down, and then up; s. */
const FLICKER_S = { from: 0.03, to: 0.15 }
const MOST_FLICKERS = 4

/**
 * The links of a node fail a few times, too briefly for a timeout, so some of its messages are missing and later ones are not.
 * Often it stops before it can send them again; or all nodes restart, and the links fail while they find each other. This tests
 * retransmission, and the code that deals with gaps.
 */
export const drawFlickers = (request: AimRequest): Schedule => {
  const { faults, topology, timeLimitS, random } = request
  const chance = random.fork('flickers')
  const aim = new Aim(request, chance)
  const addFlicker = (at: number, lengthS: number, targets: Json): void => {
    if (faults.has('loss') && chance.int(0, 1) === 0)
      aim.addPlanned('loss', at, lengthS, { links: { of: targets }, percent: 60 })
    else if (faults.has('partition'))
      aim.addPlanned('partition', at, lengthS, { shape: chance.pick(['mute', 'isolate']), targets })
  }
  for (let at = aim.drawS(GAP_S); at < timeLimitS; at += aim.drawS(GAP_S)) {
    const isPrimary = topology.hasPrimaries && chance.int(1, 3) > 1
    const victim = isPrimary ? 'primary' : [chance.pick(topology.members).name]
    if (!isPrimary && chance.int(0, 1) === 0) {
      const downS = aim.drawS(BLOW_S)
      aim.add(aim.blows, at, downS, 'all')
      at += downS
    }
    for (let left = chance.int(1, MOST_FLICKERS); left > 0; left--) {
      const lengthS = aim.drawS(FLICKER_S)
      addFlicker(at, lengthS, victim)
      at += lengthS + aim.drawS(FLICKER_S) * (left > 1 ? 1 : chance.float() / 4)
    }
    if (chance.int(0, 1) === 0) continue
    const blowS = aim.drawS(BLOW_S)
    aim.add(aim.blows, at, blowS, victim)
    at += blowS
  }
  return aim.schedule
}

/** Nodes with one role that are enough for a quorum, or all. */
const drawReplicas = ({ members }: Topology, chance: Random): readonly string[] => {
  const roles = [...new Set(members.map(({ role }) => role))]
  const groups = roles.map((role) => members.filter((member) => member.role === role))
  const large = groups.filter(({ length }) => length > 2)
  return chance.pick([members, ...large]).map(({ name }) => name)
}
