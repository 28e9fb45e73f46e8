/** The isolation levels that hold exactly if some order of commits explains all reads. */

/**
 * What a transaction sees of those that committed before it (Cerone, Bernardi and Gotsman, CONCUR 2015):
 * - `serializable`: all of them;
 * - `prefix`: those that committed before its snapshot;
 * - `snapshot`: the same, and two writers of a key never overlap;
 * - `parallel`: those that it read from or overwrote, and all that these saw;
 * - `committed`: any of them, for each read anew.
 */
export type View = 'committed' | 'parallel' | 'prefix' | 'snapshot' | 'serializable'

/** Which order of the history the commits must keep. Each one includes the lower ones. */
export const NO_ORDER = 0
export const SESSION = 1
export const REAL_TIME = 2
export type Given = typeof NO_ORDER | typeof SESSION | typeof REAL_TIME

export interface Level {
  readonly view: View
  readonly given: Given
  /** The rows that a predicate read did not return are not judged. */
  readonly allowsPhantoms?: true
}

/** By their names in the lattice, from strong to weak. */
export const levels: ReadonlyMap<string, Level> = new Map<string, Level>([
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
export const readsLatest = (view: View): boolean => view !== 'parallel' && view !== 'committed'

/**
 * Numbers the moments that are put in order. With snapshots a transaction has two, its begin and its commit. Otherwise
 * both are one moment.
 */
export class Moments {
  private readonly shift: number

  constructor(view: View) {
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
