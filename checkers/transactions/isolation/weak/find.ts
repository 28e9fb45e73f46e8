/**
 * Finds violations of the weak levels, and names each after the weakest level that it violates. Causal consistency implies
 * the other weak levels, so a valid history needs only one search.
 */
import type { Meter } from '../../../shared/limits.ts'
import type { Tally } from '../anomaly-tally.ts'
import type { Transactions } from '../columns.ts'
import type { DataType } from '../initial.ts'
import type { Level } from './dependencies.ts'
import { describeProof } from './describe-proof.ts'
import { proofOf } from './proof.ts'
import { search } from './search.ts'

const causal: Level = { view: 'causal', sessions: true }
/** Not linear, because each transaction is its own session. Searched only on request or in short histories. */
const causalAlone: Level = { view: 'causal', sessions: false }
const atomicInSessions: Level = { view: 'read-atomic', sessions: true }
/** The levels that are weaker than `atomicInSessions`. */
const weaker: readonly Level[] = [
  { view: 'read-committed', sessions: false },
  { view: 'read-committed', sessions: true },
  { view: 'monotonic-atomic-view', sessions: false },
  { view: 'monotonic-atomic-view', sessions: true },
  { view: 'read-atomic', sessions: false },
]

/** A history with at most this many transactions counts as short. */
const SHORT = 1000

/** The levels that are decided here, by their names in the lattice. */
export const weakLevels: ReadonlySet<string> = new Set([
  'causal',
  'causal-cerone',
  'update-atomic',
  'strong-session-read-atomic',
  'strong-session-monotonic-atomic-view',
  'read-atomic',
  'monotonic-atomic-view',
])

/**
 * Adds the violations of the weak levels to the tally.
 * @param asked the requested level
 * @returns the strongest levels that were searched
 * @throws OutOfLimits
 */
export const findWeak = (
  transactions: Transactions,
  type: DataType,
  asked: string,
  tally: Tally,
  meter: Meter,
): readonly string[] => {
  const all = ['causal', 'update-atomic']
  if (!breaks(causal, transactions, type, tally, meter)) return all
  findFractured(transactions, type, tally, meter)
  if (asked !== 'causal-cerone' && transactions.size > SHORT)
    return ['strong-session-read-atomic', 'update-atomic']
  if (tally.of('causality-violation') === 0) breaks(causalAlone, transactions, type, tally, meter)
  return all
}

/** Adds the violations of the levels up to read atomic to the tally. @throws OutOfLimits */
const findFractured = (
  transactions: Transactions,
  type: DataType,
  tally: Tally,
  meter: Meter,
): void => {
  if (!breaks(atomicInSessions, transactions, type, tally, meter)) return
  for (const level of weaker) breaks(level, transactions, type, tally, meter)
}

/** Whether the level is violated. A finding that also violates a weaker level is left for that level's search to report. */
const breaks = (
  level: Level,
  transactions: Transactions,
  type: DataType,
  tally: Tally,
  meter: Meter,
): boolean => {
  const found = search(transactions, level, meter)
  for (const finding of found.findings) {
    const proof = proofOf(found, finding, type, level, meter)
    const isSame = proof.level.sessions === level.sessions || level.view === 'causal'
    if (proof.level.view === level.view && isSame) tally.add(proof.type, () => describeProof(proof))
  }
  return found.total > 0
}
