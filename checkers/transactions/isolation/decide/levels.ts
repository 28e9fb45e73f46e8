/** The isolation levels that hold if and only if some commit order explains all reads. */

/**
 * Which of the earlier commits a transaction sees (Cerone, Bernardi and Gotsman, CONCUR 2015):
 * - `serializable`: all of them;
 * - `prefix`: all commits before its snapshot;
 * - `snapshot`: as `prefix`, and two writers of a key never overlap;
 * - `parallel`: the transactions that it read from or overwrote, transitively;
 * - `committed`: any of them, chosen separately for each read.
 */
export type VisibilityRule = 'committed' | 'parallel' | 'prefix' | 'snapshot' | 'serializable'

/**
 * The order that a commit order must respect: none, session order, or real-time order (which includes session order).
 */
export const NO_ORDER = 0
export const SESSION = 1
export const REAL_TIME = 2
export type RequiredOrder = typeof NO_ORDER | typeof SESSION | typeof REAL_TIME

export interface LevelDefinition {
  readonly view: VisibilityRule
  readonly given: RequiredOrder
  /** If set, the rows that a predicate read did not return are not checked. */
  readonly allowsPhantoms?: true
}

/** Maps the name of each level to its definition, from the strongest level to the weakest. */
export const levelDefinitions: ReadonlyMap<string, LevelDefinition> = new Map<string, LevelDefinition>([
  ['strict-serializable', { view: 'serializable', given: REAL_TIME }],
  ['strong-snapshot-isolation', { view: 'snapshot', given: REAL_TIME }],
  ['strong-session-serializable', { view: 'serializable', given: SESSION }],
  ['strong-session-snapshot-isolation', { view: 'snapshot', given: SESSION }],
  ['serializable', { view: 'serializable', given: NO_ORDER }],
  ['repeatable-read', { view: 'serializable', given: NO_ORDER, allowsPhantoms: true }],
  ['snapshot-isolation', { view: 'snapshot', given: NO_ORDER }],
  ['prefix', { view: 'prefix', given: NO_ORDER }],
  ['parallel-snapshot-isolation', { view: 'parallel', given: NO_ORDER }],
  ['consistent-view', { view: 'parallel', given: NO_ORDER }],
  ['strong-read-committed', { view: 'committed', given: REAL_TIME }],
  ['strong-session-read-committed', { view: 'committed', given: SESSION }],
  ['read-committed', { view: 'committed', given: NO_ORDER }],
])

/** Whether each read returns the latest version that was committed when its transaction began. */
export const readsLatest = (view: VisibilityRule): boolean => view !== 'parallel' && view !== 'committed'

/**
 * Numbers the events that the search puts in order, called moments. At snapshot isolation and prefix consistency, a
 * transaction has two moments: its begin and its commit. At other levels it has one.
 */
export class EventNumbering {
  private readonly shift: number

  constructor(view: VisibilityRule) {
    this.shift = view === 'prefix' || view === 'snapshot' ? 1 : 0
  }

  begin(transaction: number): number {
    return transaction << this.shift
  }

  commit(transaction: number): number {
    return (transaction << this.shift) + this.shift
  }

  transaction(moment: number): number {
    return moment >> this.shift
  }
}
