/**
 * Turns rounds (`deck.ts`) into episodes that wait for events. A fault on the leader lasts until another node leads,
 * and each round begins when the one before it has ended.
 */

import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { LAST_TARGETS } from '../../run/schedule/aim.ts'
import { builtIn, faultNames } from '../../run/schedule/built-in.ts'
import type { ScheduleRequest } from '../../run/schedule/generate.ts'
import { retarget, type Targets } from '../../run/schedule/targets.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { mayActTogether, type Round, type Strike } from './deck.ts'
import { canInject } from './draw.ts'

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

export class RoundSchedule {
  readonly episodes: PlannedEpisode[] = []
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

  /** Returns the indexes of the round's episodes. Returns none, and adds nothing, if it would end too late. */
  add({ opening, second }: Round): readonly number[] {
    const { random, faults, failoverS, timeLimitS } = this.request
    const first = this.episodes.length
    this.names = random.shuffle(this.names)
    const { lengthS, ...main } = { ...this.time(opening), ...this.plan(opening, LAST_TARGETS) }
    const round: PlannedEpisode[] = [{ ...this.begin(0), ...main }]
    let endS = this.endS + this.next.restS + lengthS + (second ? 2 * BRIEF_S : 0)
    if (second?.moment === 'before') {
      const overlaps = mayActTogether(second, opening, faults)
      const prelude = this.plan(second, this.findTargets(opening.role))
      round[0] = { ...this.begin(0), for: (overlaps ? 1.5 : 1) * BRIEF_S, ...prelude }
      round[1] = {
        ...(overlaps ? this.begin(random.pick([0.3, 1]) * BRIEF_S) : { when: { on: 'healed', episode: first } }),
        ...main,
      }
    } else if (second?.moment === 'during') {
      // A node that returns behind broken links still believes what it did before.
      const outlasts = { for: main.for + 1, until: { on: 'healed', episode: first, plus: BRIEF_S } } as const
      const length = faults.get(second.fault)!.acts === 'links' ? outlasts : { for: BRIEF_S }
      round[1] = { when: { on: 'installed', episode: first, plus: 0.1 }, ...length, ...this.plan(second, LAST_TARGETS) }
    } else if (second) {
      const { lengthS, ...length } = this.time(second)
      const plus = second.role === 'leader' ? 0 : roundSeconds(2 * BRIEF_S * random.float())
      round[1] = { when: { on: 'healed', episode: first, plus }, ...length, ...this.plan(second, LAST_TARGETS) }
      endS += lengthS
    }
    if (endS > timeLimitS) return []
    this.episodes.push(...round)
    this.endS = endS
    // Clients must be served between two rounds, or the next one has nothing to lose.
    const isServing = main.until !== undefined && second?.role !== 'all' && second?.moment !== 'during'
    const restS = BRIEF_S + failoverS * (random.float() / 2 + (isServing ? 0 : 1))
    this.next = { episode: second?.moment === 'during' ? first : this.episodes.length - 1, restS }
    return round.map((_, nth) => first + nth)
  }

  private begin(laterS: number): Pick<PlannedEpisode, 'at' | 'when'> {
    const { episode, restS } = this.next
    const plus = roundSeconds(restS + laterS)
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
  private plan({ fault, role, fields }: Strike, same: Json): Pick<PlannedEpisode, 'fault' | 'plan'> {
    const { faults, topology, random } = this.request
    // The first plan of a fault is its most severe one. The fork gives `isPossible` the same plan as `add`.
    const drawn = faults.get(fault)!.plan(topology, random.fork(fault), 0)
    if (role === undefined) return { fault, plan: drawn }
    const targets = role === 'same' ? same : this.findTargets(role)
    const plan = fault === faultNames.partition ? builtIn.isolate(targets as Targets).plan : retarget(drawn, targets)
    return { fault, plan: { ...(plan as object), ...fields } }
  }
}
