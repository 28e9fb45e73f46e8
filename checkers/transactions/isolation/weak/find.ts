/**
 * Finds violations of the weak isolation levels, from read committed to causal consistency. Each anomaly is named after
 * the weakest level that it violates. Causal consistency is checked first: if it holds, so do all the others.
 */
import type { ResourceMeter } from '../../../shared/limits.ts'
import type { AnomalyTally } from '../anomaly-tally.ts'
import type { TransactionColumns } from '../columns.ts'
import type { DataType } from '../initial.ts'
import type { WeakLevel } from './dependencies.ts'
import { describeProof } from './describe-proof.ts'
import { buildWeakLevelProof } from './proof.ts'
import { searchWeakLevel } from './search.ts'

const causal: WeakLevel = { view: 'causal', sessions: true }
/**
 * Causal consistency without session order. This search is slow, because every transaction counts as its own session,
 * so it runs only on request or on short histories.
 */
const causalWithoutSessions: WeakLevel = { view: 'causal', sessions: false }
const readAtomicWithSessions: WeakLevel = { view: 'read-atomic', sessions: true }
/** The levels that are weaker than read atomic with sessions. */
const levelsBelowReadAtomic: readonly WeakLevel[] = [
  { view: 'read-committed', sessions: false },
  { view: 'read-committed', sessions: true },
  { view: 'monotonic-atomic-view', sessions: false },
  { view: 'monotonic-atomic-view', sessions: true },
  { view: 'read-atomic', sessions: false },
]

/** Histories with at most this many transactions are always checked for causal consistency without sessions. */
const MAX_SHORT_HISTORY = 1000

/** The names of the levels that `findWeakLevelViolations` decides. */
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
 * @param requested the level that the user asked for
 * @returns the strongest levels that were searched
 * @throws LimitExceededError
 */
export const findWeakLevelViolations = (
  transactions: TransactionColumns,
  type: DataType,
  requested: string,
  tally: AnomalyTally,
  meter: ResourceMeter,
): readonly string[] => {
  const all = ['causal', 'update-atomic']
  if (!tallyViolations(causal, transactions, type, tally, meter)) return all
  findFracturedReads(transactions, type, tally, meter)
  if (requested !== 'causal-cerone' && transactions.size > MAX_SHORT_HISTORY)
    return ['strong-session-read-atomic', 'update-atomic']
  if (tally.of('causality-violation') === 0) tallyViolations(causalWithoutSessions, transactions, type, tally, meter)
  return all
}

/** Adds the violations of the levels up to read atomic to the tally. @throws LimitExceededError */
const findFracturedReads = (
  transactions: TransactionColumns,
  type: DataType,
  tally: AnomalyTally,
  meter: ResourceMeter,
): void => {
  if (!tallyViolations(readAtomicWithSessions, transactions, type, tally, meter)) return
  for (const level of levelsBelowReadAtomic) tallyViolations(level, transactions, type, tally, meter)
}

/**
 * Adds the violations of one level to the tally, and returns whether there were any. It skips violations that also
 * break a weaker level, because that level's search reports them.
 */
const tallyViolations = (
  level: WeakLevel,
  transactions: TransactionColumns,
  type: DataType,
  tally: AnomalyTally,
  meter: ResourceMeter,
): boolean => {
  const found = searchWeakLevel(transactions, level, meter)
  for (const finding of found.findings) {
    const proof = buildWeakLevelProof(found, finding, type, level, meter)
    const isSame = proof.level.sessions === level.sessions || level.view === 'causal'
    if (proof.level.view === level.view && isSame) tally.add(proof.type, () => describeProof(proof))
  }
  return found.total > 0
}
