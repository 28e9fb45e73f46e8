/**
 * Turns rounds (`deck.ts`, `pairs.ts`) into episodes that wait for events. A fault on the leader lasts until
 * another node leads, and each round begins when the one before it has ended.
 */

import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Random } from '../../plugin/random.ts'
import { containsPlaceholder, LAST_TARGETS } from '../../run/schedule/aim.ts'
import { COMMAND_S, type ScheduleRequest } from '../../run/schedule/generate.ts'
import { aimPlan, changesMembers, destroysData, isCommand } from '../../run/schedule/overlap.ts'
import { earliestStarts, findAwaitedEpisode, roundSeconds } from '../../run/schedule/times.ts'
import { favoursOverlap, type Round, type Strike } from './deck.ts'
import { canInject } from './draw.ts'
import type { Pair } from './pairs.ts'
import { drawLogUniform } from './patterns.ts'

export interface RoundsRequest extends ScheduleRequest {
  readonly abilities: readonly string[]
  /** How long the system usually takes to replace its leader, and how long a fault waits for that; s. */
  readonly failoverS: number
  readonly patienceS: number
}

/** The length of a fault that waits for no failover, and the time between the two faults of a round; s. */
const BRIEF_S = 0.3
/** The longest time for which a new leader serves before the old one returns, s. */
const TENURE_S = 0.5

type Start = Pick<PlannedEpisode, 'at' | 'when'>
type Planned = Pick<PlannedEpisode, 'fault' | 'plan'>

/** A round in the schedule. `main` is the index of the episode that its riders refer to. */
interface PlacedRound {
  readonly episodes: readonly number[]
  readonly main: number
  readonly names: readonly string[]
  readonly role: Strike['role']
  /** Its probable length, s. */
  readonly lengthS: number
  /** The start of an episode that begins this much later than the round, s. */
  readonly begin: (laterS: number) => Start
}

export class RoundSchedule {
  readonly episodes: PlannedEpisode[] = []
  private readonly rounds: PlacedRound[] = []
  /** When the last round will probably end, s. */
  endS = 0
  /** The next round begins this long after that episode, or else after the start of the run. */
  private next: { readonly episode?: number; readonly restS: number }
  /** In a system without a leader, the first of these nodes takes its part for one round. */
  private names: readonly string[]

  constructor(private readonly request: RoundsRequest) {
    this.next = { restS: request.failoverS }
    this.names = request.topology.members.map(({ name }) => name)
  }

  /** Whether the hunt may use this fault, and both the cluster and the backend allow it. */
  isPossible(strike: Strike): boolean {
    const { faults, topology, abilities } = this.request
    const isAbsent = this.names.length === 1 && /leader|follower/.test(strike.role ?? '')
    if (!faults.has(strike.fault) || isAbsent) return false
    const episode = { at: 0, for: 1, ...this.plan(strike, [this.names[0]!]) }
    const refusal = faults.get(strike.fault)!.refuses?.(episode.plan, topology)
    return refusal === undefined && canInject(episode, abilities, faults)
  }

  /** Whether the strike is possible, and its fault's plans have nodes that can be given a role. */
  canAim(strike: Strike): boolean {
    const { faults, topology, random } = this.request
    if (!this.isPossible(strike)) return false
    const drawn = faults.get(strike.fault)!.plan(topology, random.fork(strike.fault), 0)
    return strike.role === undefined || aimPlan(strike.fault, drawn, 'all') !== undefined
  }

  /** Returns the indexes of the round's episodes. Returns none, and adds nothing, if it would end too late. */
  add({ opening, second }: Round): readonly number[] {
    const { random, faults, failoverS, timeLimitS } = this.request
    const first = this.episodes.length
    this.names = random.shuffle(this.names)
    const { lengthS, ...opened } = { ...this.time(opening), ...this.plan(opening, LAST_TARGETS) }
    const round: PlannedEpisode[] = [{ ...this.begin(0), ...opened }]
    let endS = this.endS + this.next.restS + lengthS + (second ? 2 * BRIEF_S : 0)
    if (second?.moment === 'before') {
      const overlaps = favoursOverlap(second, opening, faults)
      const prelude = this.plan(second, this.findTargets(opening.role))
      round[0] = { ...this.begin(0), for: (overlaps ? 1.5 : 1) * BRIEF_S, ...prelude }
      round[1] = {
        ...(overlaps ? this.begin(random.pick([0.3, 1]) * BRIEF_S) : { when: { on: 'healed', episode: first } }),
        ...opened,
      }
    } else if (second?.moment === 'during') {
      // A node that returns behind broken links still believes what it did before.
      const outlasts = { for: opened.for + 1, until: { on: 'healed', episode: first, plus: BRIEF_S } } as const
      const length = faults.get(second.fault)!.acts === 'links' ? outlasts : { for: BRIEF_S }
      round[1] = { when: { on: 'installed', episode: first, plus: 0.1 }, ...length, ...this.plan(second, LAST_TARGETS) }
    } else if (second) {
      const { lengthS, ...length } = this.time(second)
      const plus = second.role === 'leader' ? 0 : roundSeconds(2 * BRIEF_S * random.float())
      round[1] = { when: { on: 'healed', episode: first, plus }, ...length, ...this.plan(second, LAST_TARGETS) }
      endS += lengthS
    }
    if (endS > timeLimitS) return []
    const main = first + Number(second?.moment === 'before')
    const added = this.append(round, endS, { main, role: opening.role, lengthS })
    // Clients must be served between two rounds, or the next one has nothing to lose.
    const isServing = opened.until !== undefined && second?.role !== 'all' && second?.moment !== 'during'
    const restS = BRIEF_S + failoverS * (random.float() / 2 + (isServing ? 0 : 1))
    this.next = { episode: second?.moment === 'during' ? first : this.episodes.length - 1, restS }
    return added
  }

  /** Like `add`. Of two faults that meet, either one may end first. */
  addPair({ first, later, moment }: Pair): readonly number[] {
    const { random, faults, failoverS, timeLimitS } = this.request
    const [one, other] = [this.episodes.length, this.episodes.length + 1]
    this.names = random.shuffle(this.names)
    const chance = random.fork(`pair ${one}`)
    const { lengthS: firstS, ...a } = { ...this.time(first), ...this.vary(first, chance.fork('first')) }
    // The second fault may have to last through an election, whichever node it hits.
    const timed = later.role === 'same' && chance.int(0, 1) === 0 ? { ...later, role: 'follower' as const } : later
    const { lengthS: laterS, ...b } = { ...this.time(timed), ...this.vary(later, chance.fork('later')) }
    // A short delay hits the first fault while it takes effect, such as a change of members before its commit.
    const delayS = roundSeconds(drawLogUniform({ from: 0.01, to: Math.max(0.02, 0.7 * firstS) }, chance))
    const plus = roundSeconds(drawLogUniform({ from: 0.05, to: failoverS }, chance))
    // A change of members may not heal before the other fault does, so that one waits less, and the next round longer.
    const change = [first, later].findIndex(({ fault }) => changesMembers(faults.get(fault)!))
    const outlast = (episode: number) => {
      const limitS = episode === one + change ? 3 * failoverS : a.for + b.for
      return { for: roundSeconds(limitS + delayS + plus), until: { on: 'healed', episode, plus } } as const
    }
    // Nothing happens while all nodes are down, so such a fault ends first.
    const isFirstLast = later.role === 'all' || (first.role !== 'all' && chance.int(0, 1) === 0)
    const last = moment === 'during' && isFirstLast ? one : other
    // A node that is no member returns only with the heal of the first fault, which then must not wait for it.
    const waits = last === one && !(later.role === 'all' && change === 0)
    const round: PlannedEpisode[] = [
      { ...this.begin(0), ...a, ...(waits && outlast(other)) },
      moment === 'after'
        ? { when: { on: 'healed', episode: one, plus: roundSeconds(delayS / 2) }, ...b }
        : { ...this.begin(delayS), ...b, ...(last === other && outlast(one)) },
    ]
    const lengthS = moment === 'after' ? firstS + laterS : Math.max(firstS, laterS) + plus
    const endS = this.endS + this.next.restS + delayS + lengthS
    if (endS > timeLimitS) return []
    const added = this.append(round, endS, { main: one, role: first.role, lengthS: firstS })
    const episode = moment === 'during' && change >= 0 ? one + change : last
    this.next = { episode, restS: BRIEF_S + failoverS * (1 + chance.float() / 2) }
    return added
  }

  /**
   * Gives each round one of these commands or clock faults, just before, during or after its main fault. They stop no
   * node, so they need no time of their own.
   */
  addRiders(names: readonly string[]): void {
    const { faults, random } = this.request
    if (names.length === 0) return
    const order = random.fork('riders').shuffle(names)
    for (const [nth, round] of this.rounds.entries()) {
      const fault = order[nth % order.length]!
      const chance = random.fork(`rider ${fault} ${nth}`)
      this.names = round.names
      const planRider = isCommand(faults.get(fault)!) ? this.planCommand : this.planSkew
      for (const rider of planRider.call(this, fault, round, chance)) {
        const startS = earliestStarts([...this.episodes, rider]).at(-1)!
        if (startS + COMMAND_S <= this.endS && !this.clashes(rider)) this.episodes.push(rider)
      }
    }
  }

  /** Two episodes of one fault must not wait for the same moment. */
  private clashes({ fault, at, when }: PlannedEpisode): boolean {
    const awaited = this.episodes[findAwaitedEpisode(when, this.episodes) ?? -1]
    return awaited?.fault === fault || (at !== undefined && this.episodes.some((one) => one.fault === fault && one.at))
  }

  /** Uses a command once shortly before the round, and once during or after its main fault. */
  private planCommand(fault: string, { main, role, lengthS, begin }: PlacedRound, chance: Random): PlannedEpisode[] {
    const hasLeader = this.request.topology.hasPrimaries && this.names.length > 1
    const use = (start: Start, targets: readonly Json[]): PlannedEpisode => ({
      ...start,
      for: COMMAND_S,
      fault,
      plan: { targets: chance.pick(targets) },
    })
    const usual = hasLeader ? ['leader', 'leader', this.findTargets('follower')] : ['one']
    const plus = roundSeconds(lengthS * chance.float() ** 2)
    const on = chance.pick(['installed', 'installed', 'healed'] as const)
    return [
      use(begin(-drawLogUniform({ from: 0.005, to: BRIEF_S }, chance)), usual),
      use({ when: { on, episode: main, plus } }, [...usual, 'one', ...(role === 'all' ? [] : [LAST_TARGETS])]),
    ]
  }

  /**
   * Shifts clocks before the main fault or in its first moment, when no heartbeat can correct a lease any more. The
   * shift ends during that fault, which is a jump the other way, or after the nodes have returned.
   */
  private planSkew(fault: string, round: PlacedRound, chance: Random): PlannedEpisode[] {
    const { faults, failoverS, patienceS } = this.request
    const { main, role, lengthS, begin } = round
    const episodes = round.episodes.map((nth) => this.episodes[nth]!)
    const own = episodes.map((one) => faults.get(one.fault)!)
    if (own.some((one) => one.acts === 'clock' || destroysData(one))) return []
    // A stopped node has no clock to shift, but it restarts with the one that it had.
    const { acts, effects } = faults.get(this.episodes[main]!.fault)!
    const isEarly = (acts !== 'links' && !effects?.freezes) || chance.int(1, 3) === 1
    // Within a round, other nodes would become the `$last` of its second fault.
    const isBound = !isEarly && episodes.some(({ plan }) => containsPlaceholder(plan, LAST_TARGETS))
    const other = chance.pick(['follower', 'followers', 'leader', 'all'] as const)
    const aimed = isBound || chance.int(1, 5) <= 3 ? (isEarly ? (role ?? other) : 'same') : other
    const strike = { fault, role: aimed, weight: 1 }
    if (!this.canAim(strike)) return []
    const soon = roundSeconds(0.1 * failoverS * chance.float())
    const start: Start = isEarly ? begin(-BRIEF_S * chance.float()) : { when: { on: 'installed', episode: main } }
    const endsEarly = isEarly && chance.int(0, 1) === 0
    const until = endsEarly
      ? ({ on: 'installed', episode: main, plus: soon } as const)
      : ({ on: 'healed', episode: main, plus: roundSeconds(BRIEF_S + soon) } as const)
    return [{ ...start, for: roundSeconds(patienceS + lengthS + 1), until, ...this.vary(strike, chance) }]
  }

  private append(round: PlannedEpisode[], endS: number, placed: Omit<PlacedRound, 'episodes' | 'names' | 'begin'>) {
    const { next, names } = this
    const episodes = round.map((_, nth) => this.episodes.length + nth)
    this.rounds.push({ ...placed, episodes, names, begin: (laterS) => this.begin(laterS, next) })
    this.episodes.push(...round)
    this.endS = endS
    return episodes
  }

  private begin(laterS: number, { episode, restS } = this.next): Start {
    const plus = roundSeconds(Math.max(0, restS + laterS))
    return episode === undefined ? { at: plus } : { when: { on: 'healed', episode, plus } }
  }

  /** Says when a strike ends. `lengthS` is its probable length. */
  private time({ role }: Strike): Pick<PlannedEpisode, 'for' | 'until'> & { lengthS: number } {
    const { topology, random, failoverS, patienceS } = this.request
    if (role === 'leader' && topology.hasPrimaries) {
      const plus = roundSeconds(TENURE_S * random.float() ** 2)
      return { for: patienceS, until: { on: 'leader-change', plus }, lengthS: failoverS + plus }
    }
    const isBrief = role === 'all' || role === 'same' || this.names.length === 1
    const lengthS = roundSeconds(isBrief ? BRIEF_S : failoverS * (1 + random.float()))
    return { for: lengthS, lengthS }
  }

  private findTargets(role: Strike['role']): Json {
    const [focus = '', ...others] = this.names
    if (role === 'all') return role
    if (this.request.topology.hasPrimaries) return role === 'follower' ? { role: 'followers', pick: 'one' } : role!
    return role === 'leader' ? [focus] : role === 'follower' ? others.slice(0, 1) : others
  }

  /** @param same what the role `same` stands for */
  private plan(strike: Strike, same: Json): Planned {
    const { faults, topology, random } = this.request
    // The first plan of a fault is its most severe one. The fork gives `isPossible` the same plan as `add`.
    return this.aim(strike, faults.get(strike.fault)!.plan(topology, random.fork(strike.fault), 0), same)
  }

  /** Like `plan`, with any of the fault's settings that this cluster allows, and with sizes near its timeouts. */
  private vary(strike: Strike, chance: Random): Planned {
    const { faults, topology, abilities, failoverS } = this.request
    const { plan, refuses } = faults.get(strike.fault)!
    const drawn = plan({ ...topology, failoverMs: 1000 * failoverS }, chance.fork('plan'), chance.int(0, 2))
    const example = { at: 0, for: 1, ...this.aim(strike, drawn, [this.names[0]!]) }
    const isAllowed = refuses?.(example.plan, topology) === undefined && canInject(example, abilities, faults)
    return isAllowed ? this.aim(strike, drawn, LAST_TARGETS) : this.plan(strike, LAST_TARGETS)
  }

  private aim({ fault, role, fields }: Strike, drawn: Json, same: Json): Planned {
    if (role === undefined) return { fault, plan: drawn }
    const plan = aimPlan(fault, drawn, role === 'same' ? same : this.findTargets(role))
    return { fault, plan: plan === undefined ? drawn : { ...(plan as object), ...fields } }
  }
}
