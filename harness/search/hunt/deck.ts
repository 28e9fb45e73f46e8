/**
 * The rounds that have found the most bugs, and so get the most runs. `pairs.ts` has all the others. A round is an
 * *opening*, which takes nodes away, and at most one more fault before, during or after it. Rounds know no system. They
 * are dealt like cards: none comes twice before all have come once.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { Fault } from '../../plugin/fault.ts'

export interface Strike {
  readonly fault: string
  /** `same` stands for the targets of the opening. Without a role, the fault draws its own plan. */
  readonly role?: 'leader' | 'follower' | 'followers' | 'all' | 'same'
  /** Replaces fields of the plan. */
  readonly fields?: Readonly<Record<string, Json>>
  /** A strike with twice the weight comes twice as often. */
  readonly weight: number
}

export interface Round {
  readonly opening: Strike
  readonly second?: Strike & { readonly moment: 'before' | 'during' | 'after' }
}

/** @param weights by the name of a fault */
const on = (role: NonNullable<Strike['role']>, weights: Record<string, number>, fields = {}): readonly Strike[] =>
  Object.entries(weights).map(([fault, weight]) => ({ fault, role, weight, fields }))

export const OPENINGS = [
  ...on('leader', { partition: 6, pause: 3, 'lose-unsynced': 1.5, kill: 1, stop: 1 }),
  ...[{ hold: true }, { shape: 'mute' }, { shape: 'deaf' }].flatMap((cut) => on('leader', { partition: 0.7 }, cut)),
  ...on('follower', { partition: 2, 'lose-unsynced': 1 }),
  ...on('all', { 'lose-unsynced': 3, 'syscall:crash': 1.5, kill: 1 }),
]

const SECONDS = {
  // These let the nodes' data differ, or keep writes unsynced for long.
  before: [
    ...on('same', { 'syscall:hold': 4 }, { call: 'fsync', nth: 1 }),
    ...on('same', { 'disk-slow': 2, 'disk-stall': 1, 'disk-error': 1, 'clock-jump': 1, loss: 1 }),
    ...on('follower', { partition: 1, pause: 1 }),
    ...on('followers', { 'disk-slow': 2, 'disk-stall': 1, 'disk-error': 1 }),
  ],
  during: [...on('same', { partition: 2, 'lose-unsynced': 1 }), ...on('followers', { kill: 1 })],
  // These hit a new leader in its first moment, or a node during its recovery.
  after: [
    ...on('leader', { partition: 4, pause: 3, 'lose-unsynced': 2 }),
    ...on('same', { 'lose-unsynced': 2, 'syscall:crash': 1, kill: 1 }),
    ...on('all', { 'lose-unsynced': 1 }),
  ],
}

/** How often a clock fault goes along with a round; default 1. A jump is two faults, because its heal jumps back. */
export const SKEW_WEIGHTS: Readonly<Record<string, number>> = { 'clock-jump': 5 }

const WAITS_FOR_DISK = ['syscall:hold', 'disk-slow', 'disk-stall']
const CRASHES = ['kill', 'lose-unsynced']

/** Whether a round of these tables lets its faults overlap: for broken links, or for a crash at a waiting disk. */
export const favoursOverlap = (first: Strike, later: Strike, faults: ReadonlyMap<string, Fault>): boolean => {
  if (first.fault === later.fault) return false
  if ([first, later].some(({ fault }) => faults.get(fault)!.acts === 'links')) return true
  // A stalled disk is flushed, so a power failure could lose no more than a kill.
  const crashes = first.fault === 'disk-stall' ? ['kill'] : CRASHES
  return WAITS_FOR_DISK.includes(first.fault) && crashes.includes(later.fault)
}

/** Lists each fault alone, each opening alone, and the pairs. */
export const listRounds = (faults: ReadonlyMap<string, Fault>, isPossible: (strike: Strike) => boolean): Round[] => {
  const singles = [...faults].map(([fault, { weight = 1 }]) => ({ fault, weight: Math.sqrt(weight) / 2.5 }))
  const openings = OPENINGS.filter(isPossible)
  const pairs = (['before', 'during', 'after'] as const).flatMap((moment) =>
    SECONDS[moment].filter(isPossible).flatMap((second) => {
      const fits = (opening: Strike): boolean =>
        moment === 'during'
          ? favoursOverlap(opening, second, faults) && opening.role !== 'all'
          : !WAITS_FOR_DISK.includes(second.fault) || favoursOverlap(second, opening, faults)
      return openings.filter(fits).map((opening) => ({ opening, second: { ...second, moment } }))
    }),
  )
  return [...[...openings, ...singles.filter(isPossible)].map((opening) => ({ opening })), ...pairs]
}

export const nameStrike = ({ fault, role, fields = {} }: Strike): string =>
  [fault, ...Object.values(fields), 'on', role ?? 'any'].join(' ')

/** The names under which a round, its opening and its second fault are counted. */
export const nameRound = ({ opening, second }: Round, nodes: number): readonly string[] => {
  const parts = [nameStrike(opening), second ? `${nameStrike(second)} ${second.moment}` : 'alone']
  return [parts.join(', '), ...parts].map((name) => (nodes === 1 ? `one node: ${name}` : name))
}
