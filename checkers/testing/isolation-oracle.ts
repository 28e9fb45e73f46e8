/**
 * A brute-force test oracle that decides whether a history of lists or registers satisfies an isolation level.
 *
 * It tries every subset of the indeterminate transactions, every commit order and, for each transaction, every set of
 * earlier transactions that the level allows it to see. The history is valid if some choice explains all reads. The
 * search is exponential, and is practical up to about five transactions.
 *
 * Example (write skew): two transactions both read x=1 and y=1; one writes x=2, the other y=2. Snapshot isolation
 * holds, because neither has to see the other. Serializability does not: the second to commit must see the first, and
 * would have read a 2.
 *
 * As in Elle, a list records its own version order: each list that is read must be a prefix of the appends in commit
 * order, and the reader has seen every transaction that contributed an element. Read atomic and stronger levels also
 * require that a transaction sees its own writes and that repeated reads agree (Elle's `internal`).
 *
 * The axioms are from Cerone, Bernardi & Gotsman (CONCUR 2015). The two weakest levels, in which visibility is per read
 * and not per transaction, follow Adya (1999) and Bailis et al. (VLDB 2013).
 */
import type { History } from '../core/history/history.ts'

type Key = string | number
type Step = readonly [f: string, key: Key, value: unknown]

interface Txn {
  readonly process: number
  readonly start: number
  /** Infinity for an indeterminate transaction. */
  readonly end: number
  readonly steps: readonly Step[]
}

export const isolationKinds = [
  'read-committed',
  'monotonic-atomic-view',
  'read-atomic',
  'causal',
  'prefix',
  'parallel-snapshot-isolation',
  'snapshot-isolation',
  'serializable',
] as const
export type IsolationKind = (typeof isolationKinds)[number]

/**
 * The order that transactions must respect in addition to their data dependencies: none, session order, or real time.
 */
export type RequiredOrder = 'nothing' | 'session' | 'realtime'

export interface OracleLevel {
  readonly kind: IsolationKind
  readonly given: RequiredOrder
}

/** The state before the first transaction. A missing key starts as null. */
export type InitialState = Readonly<Record<Key, unknown>>

/** Whether a history of lists or registers satisfies an isolation level. */
export const satisfiesLevel = (history: History, level: OracleLevel, initial: InitialState = {}): boolean =>
  listCommittedSets(history).some((txns) => new CommitOrderSearch(level, initial).canCommit(txns, []))

/**
 * Lists every possible set of committed transactions: the acknowledged ones plus any subset of the indeterminate ones.
 * The reads of an indeterminate transaction are dropped, because their results are unknown.
 */
const listCommittedSets = (history: History): Txn[][] => {
  let all: Txn[][] = [[]]
  for (const { invoke, completion, outcome } of history.operations()) {
    if (outcome === 'fail') continue
    const ok = outcome === 'ok'
    const steps = (ok ? completion! : invoke).value as readonly Step[]
    const txn: Txn = {
      process: invoke.process as number,
      start: invoke.index,
      end: ok ? completion!.index : Number.POSITIVE_INFINITY,
      steps: ok ? steps : steps.filter(([f]) => f !== 'r'),
    }
    const happened = all.map((txns) => [...txns, txn])
    all = ok ? happened : [...all, ...happened]
  }
  return all
}

/** A committed transaction. `seen` is a bit set of the transactions visible to it, by position in the commit order. */
interface Committed {
  readonly txn: Txn
  readonly seen: number
}

class CommitOrderSearch {
  constructor(
    private readonly level: OracleLevel,
    private readonly initial: InitialState,
  ) {}

  /** Whether the transactions in `left` can commit in some order after those in `order`. */
  canCommit(left: readonly Txn[], order: readonly Committed[]): boolean {
    return (
      left.length === 0 ||
      left.some((txn) => {
        if (left.some((other) => this.precedes(other, txn))) return false
        const rest = left.filter((other) => other !== txn)
        if (this.level.kind === 'read-committed' || this.level.kind === 'monotonic-atomic-view')
          return this.hasLegalWeakReads(txn, order, 0, []) && this.canCommit(rest, [...order, { txn, seen: 0 }])
        return this.listVisibleSets(order.length).some(
          (seen) => this.allows(txn, order, seen) && this.canCommit(rest, [...order, { txn, seen }]),
        )
      })
    )
  }

  /** The candidate sets of visible transactions, as bit sets, when `length` transactions have committed. */
  private listVisibleSets(length: number): readonly number[] {
    const { kind } = this.level
    if (kind === 'serializable') return [2 ** length - 1]
    if (kind === 'prefix' || kind === 'snapshot-isolation')
      return Array.from({ length: length + 1 }, (_, some) => 2 ** some - 1)
    return Array.from({ length: 2 ** length }, (_, seen) => seen)
  }

  private precedes(a: Txn, b: Txn): boolean {
    const { given } = this.level
    if (given === 'session') return a.process === b.process && a.start < b.start
    return given === 'realtime' && a.end < b.start
  }

  /** Whether `txn` may commit after `order` if it sees exactly the transactions in `seen`. */
  private allows(txn: Txn, order: readonly Committed[], seen: number): boolean {
    const { kind } = this.level
    const sees = (at: number): boolean => (seen & (1 << at)) !== 0
    const every = (must: (committed: Committed, at: number) => boolean): boolean =>
      order.every((committed, at) => sees(at) || !must(committed, at))
    if (!every((committed) => this.precedes(committed.txn, txn))) return false
    const isTransitive = kind === 'causal' || kind === 'parallel-snapshot-isolation'
    if (isTransitive && !order.every((committed, at) => !sees(at) || (committed.seen & ~seen) === 0)) return false
    const forbidsWriteConflicts = kind === 'snapshot-isolation' || kind === 'parallel-snapshot-isolation'
    if (forbidsWriteConflicts && !every((committed) => listWrittenKeys(txn).some((key) => writes(committed.txn, key))))
      return false
    return this.hasLegalReads(txn, order, sees)
  }

  /**
   * Whether each read returns the version of the last visible writer, with the transaction's own writes applied on top.
   */
  private hasLegalReads(txn: Txn, order: readonly Committed[], sees: (at: number) => boolean): boolean {
    const own = new Map<Key, unknown>()
    return txn.steps.every(([f, key, value]) => {
      const last = order.findLastIndex((committed, at) => sees(at) && writes(committed.txn, key))
      const before = own.has(key) ? own.get(key) : this.version(key, order, last)
      const seesUntil = (end: number): boolean =>
        order.every((committed, at) => at >= end || sees(at) || !writes(committed.txn, key))
      if (f === 'r') {
        own.set(key, before)
        return isSameValue(before, value) && (!Array.isArray(value) || seesUntil(last))
      }
      own.set(key, applyWrite(before, f, value))
      // A read of the transaction's own append also reveals every earlier append to that list.
      return f !== 'append' || !readsOwn(txn, key) || seesUntil(order.length)
    })
  }

  /**
   * For the two weakest levels: whether each read of `txn`, from step `from` onward, returns a committed version or its
   * own write. Under monotonic atomic view, once a read has seen a transaction, later reads must not return versions
   * older than its writes.
   */
  private hasLegalWeakReads(txn: Txn, order: readonly Committed[], from: number, seen: readonly number[]): boolean {
    const at = txn.steps.findIndex(([f], index) => index >= from && f === 'r')
    if (at === -1) return true
    const [, key, value] = txn.steps[at]!
    const isMonotonic = this.level.kind === 'monotonic-atomic-view'
    return this.listPossibleWriters(txn.steps.slice(0, at), order, key, value).some((source) => {
      const isOlder = seen.some((other) => other > source && writes(order[other]!.txn, key))
      if (isMonotonic && source !== OWN && isOlder) return false
      const isShown = (other: number): boolean =>
        other === source || (Array.isArray(value) && other < source && writes(order[other]!.txn, key))
      return this.hasLegalWeakReads(txn, order, at + 1, [...seen, ...[...order.keys()].filter(isShown)])
    })
  }

  /** The writers that a read may have observed: positions in the commit order, INITIAL or OWN. */
  private listPossibleWriters(
    earlier: readonly Step[],
    order: readonly Committed[],
    key: Key,
    value: unknown,
  ): readonly number[] {
    const writers = order.flatMap(({ txn }, at) => (writes(txn, key) ? [at] : []))
    const found = [INITIAL, ...writers].filter((at) => isSameValue(this.version(key, order, at), value))
    const last = writers.at(-1) ?? INITIAL
    let own = this.version(key, order, last)
    for (const [f, other, given] of earlier) {
      if (f === 'r' || other !== key) continue
      own = applyWrite(own, f, given)
      // A read of the transaction's own append also observes the earlier appends of other transactions.
      if (isSameValue(own, value)) found.push(f === 'append' ? last : OWN)
    }
    return found
  }

  /** The value of a key after the transaction at position `at` has committed. */
  private version(key: Key, order: readonly Committed[], at: number): unknown {
    return order
      .slice(0, at + 1)
      .flatMap(({ txn }) => txn.steps)
      .filter(([f, other]) => f !== 'r' && other === key)
      .reduce<unknown>((value, [f, , given]) => applyWrite(value, f, given), this.initial[key] ?? null)
  }
}

const INITIAL = -1
const OWN = -2

const applyWrite = (before: unknown, f: string, value: unknown): unknown =>
  f === 'append' ? [...((before ?? []) as readonly unknown[]), value] : value

const listWrittenKeys = ({ steps }: Txn): readonly Key[] => steps.filter(([f]) => f !== 'r').map(([, key]) => key)

const writes = (txn: Txn, key: Key): boolean => listWrittenKeys(txn).includes(key)

/** Whether a transaction reads a list after it has appended to it. */
const readsOwn = ({ steps }: Txn, key: Key): boolean => {
  const first = steps.findIndex(([f, other]) => f === 'append' && other === key)
  return steps.slice(first).some(([f, other]) => f === 'r' && other === key)
}

/** Compares two values, treating null as equal to the empty list. */
const isSameValue = (one: unknown, other: unknown): boolean => JSON.stringify(one ?? []) === JSON.stringify(other ?? [])
