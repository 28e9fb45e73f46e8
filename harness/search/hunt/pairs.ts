/**
 * Rounds of any two faults that can act together (`run/schedule/overlap.ts`). There are thousands, so a hunt cannot
 * list and try them all. Each fault in turn meets the partner that it has met least, for that partner's weight.
 */
import type { Fault } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import { changesMembers, destroysData, type Placement, placeAfter, placeDuring } from '../../run/schedule/overlap.ts'
import { nameStrike, OPENINGS, type Strike } from './deck.ts'
import { findLeast } from './find-least.ts'
import { pickWeighted } from './patterns.ts'
import type { Variety } from './variety.ts'

export interface Pair {
  readonly first: Strike
  readonly later: Strike
  readonly moment: 'during' | 'after'
}

/** Faults that meet find more than faults that follow each other. */
const MOMENT_WEIGHTS = { during: 4, after: 1 }
/** The weight of a strike that is no opening. The openings weigh between 0.7 and 6. */
const UNUSUAL_WEIGHT = 0.07
const ROLES = ['leader', 'follower'] as const

export const namePair = ({ first, later, moment }: Pair): string =>
  `${nameStrike(later)} ${moment} ${nameStrike(first)}`

/** The roles that a later fault can take after one on `role`. Without a role, a fault draws its own plan. */
const listRoles = (placement: Placement, role: Strike['role']): readonly Strike['role'][] => {
  if (placement === 'anywhere') return ['same', ...ROLES, 'all', undefined]
  if (placement === 'same-nodes') return role === 'all' || role === undefined ? [] : ['same']
  return placement === 'other-nodes' && role !== 'all' && role !== undefined ? ROLES.filter((one) => one !== role) : []
}

export class PairDealer {
  /** The ways in which each fault can strike. */
  private readonly strikes: ReadonlyMap<string, readonly Strike[]>

  /** @param faults those that take turns, so no commands */
  constructor(
    private readonly faults: ReadonlyMap<string, Fault>,
    isPossible: (strike: Strike) => boolean,
    private readonly variety: Variety,
  ) {
    const listStrikes = (fault: string): readonly Strike[] => {
      const openings = OPENINGS.filter((one) => one.fault === fault)
      const roles = ROLES.filter((role) => openings.every((one) => one.role !== role))
      const aimed = [...openings, ...roles.map((role) => ({ fault, role, weight: UNUSUAL_WEIGHT }))].filter(isPossible)
      // A fault that destroys data needs a role, because its partner must hit the same nodes.
      const own = destroysData(faults.get(fault)!) ? [] : [{ fault, weight: UNUSUAL_WEIGHT }].filter(isPossible)
      return [...aimed, ...own]
    }
    this.strikes = new Map([...faults.keys()].map((fault) => [fault, listStrikes(fault)]))
  }

  /** Chooses the next pair of a fault, and counts its partner. Undefined if no fault can act with it. */
  choose(subject: string, random: Random): Pair | undefined {
    const { variety } = this
    const partners = new Set(random.shuffle([...this.faults.keys()].filter((name) => name !== subject)))
    const weigh = (name: string): number => this.strikes.get(name)!.reduce((sum, { weight }) => sum + weight, 0)
    while (partners.size > 0) {
      const partner = variety.take(`partner of ${subject}`, [...partners], weigh)
      const pairs = [...this.listInOrder(subject, partner), ...this.listInOrder(partner, subject)]
      const byMoment = Map.groupBy(pairs, ({ moment }) => moment)
      partners.delete(partner)
      if (pairs.length === 0) continue
      const moment = pickWeighted([...byMoment.keys()], (one) => MOMENT_WEIGHTS[one], random)
      return findLeast(byMoment.get(moment)!, (pair) => this.drawRank(pair, random))
    }
    return undefined
  }

  /** The least of these exponential draws picks a pair in proportion to its weight. Each try puts it back. */
  private drawRank(pair: Pair, random: Random): number {
    const weight = Math.sqrt(pair.first.weight * pair.later.weight)
    return (this.variety.count(namePair(pair)) - Math.log(1 - random.float())) / weight
  }

  private listInOrder(one: string, other: string): readonly Pair[] {
    const faults = [this.faults.get(one)!, this.faults.get(other)!] as const
    const placements = { during: placeDuring(...faults), after: placeAfter(...faults) }
    const strikes = this.strikes.get(other)!
    const same = strikes.filter(({ role }) => role === 'leader').map((one): Strike => ({ ...one, role: 'same' }))
    return (['during', 'after'] as const).flatMap((moment) =>
      this.strikes.get(one)!.flatMap((first) => {
        const roles = [...listRoles(placements[moment], first.role)]
        // A new list of members must survive a restart of all nodes.
        if (placements[moment] === 'other-nodes' && changesMembers(faults[0])) roles.push('all')
        return [...strikes, ...same]
          .filter(({ role }) => roles.includes(role))
          .map((later) => ({ first, later, moment }))
      }),
    )
  }
}
