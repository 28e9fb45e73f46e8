/**
 * The input for checking the weak levels: the committed transactions, their sessions, the writer of each read, and the
 * keys that each transaction wrote. A transaction of unknown outcome counts as committed if another transaction saw its
 * write.
 */
import { FAIL, OK } from '../../../core/history/history.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { binarySearch } from '../../../shared/sorting.ts'
import { groupIntoSessions, INITIAL, type SessionHistory } from '../../../weak-consistency/causality/session-history.ts'
import { initialElements, READ, SCALAR, type TransactionColumns, WRITE } from '../columns.ts'
import type { WriterIndex } from '../writers.ts'

/**
 * A transaction with at most this many writes is searched linearly. A longer one has its writes sorted by key, for
 * binary search.
 */
const MAX_LINEAR_SEARCH = 8

export interface ReadDependencies extends SessionHistory {
  readonly transactions: TransactionColumns
  /** For each stored list: the length of the longest prefix that was read. */
  readonly observed: Int32Array
  /** The first write of each value that was written more than once. Reads of such a value have no unique writer. */
  readonly ambiguous: ReadonlySet<number>
}

/**
 * Finds the writer of every read. It skips garbage and aborted reads, which are reported separately, and reads of a
 * transaction's own writes. O(micro-operations)
 */
export const findReadDependencies = (
  transactions: TransactionColumns,
  writers: WriterIndex,
  { sessions }: Pick<WeakLevel, 'sessions'>,
): ReadDependencies => {
  const reading = new DependencyBuilder(transactions, writers)
  const own = sessions ? transactions.process : Int32Array.from(transactions.process.keys())
  return reading.dependencies(own)
}

/** Whether a transaction wrote a key. O(log its writes) */
export const writesTo = ({ transactions, firstWrite, write }: ReadDependencies, one: number, key: number): boolean => {
  const [low, high] = [firstWrite[one]!, firstWrite[one + 1]!]
  if (high - low <= MAX_LINEAR_SEARCH) {
    for (let at = low; at < high; at++) if (transactions.key[write[at]!] === key) return true
    return false
  }
  const found = binarySearch(low, high, (at) => transactions.key[write[at]!]! >= key)
  return found < high && transactions.key[write[found]!] === key
}

/**
 * Visits each transaction that has at least two external reads, and passes their index range [from, end) in `read`.
 * @throws LimitExceededError
 */
export const forEachReader = (
  { transactions, firstRead }: ReadDependencies,
  meter: ResourceMeter,
  visit: (one: number, from: number, end: number) => void,
): void => {
  for (let one = 0; one < transactions.size; one++) {
    meter.step()
    const [from, end] = [firstRead[one]!, firstRead[one + 1]!]
    if (end - from >= 2) visit(one, from, end)
  }
}

/** Estimates the memory that the dependencies use, in bytes. */
export const bytesOfDependencies = ({ happened, read, write }: ReadDependencies): number =>
  happened.length * 21 + read.length * 8 + write.length * 4

class DependencyBuilder {
  private readonly happened: Uint8Array
  /** For each key: 1 + the number of the last transaction seen to write it. */
  private readonly wrote: Int32Array
  private readonly observed: Int32Array
  private readonly ambiguous: ReadonlySet<number>

  constructor(
    private readonly transactions: TransactionColumns,
    private readonly writers: WriterIndex,
  ) {
    const { size, outcome, keys, key, value, names } = transactions
    this.happened = new Uint8Array(size)
    for (let one = 0; one < size; one++) if (outcome[one] === OK) this.happened[one] = 1
    this.wrote = new Int32Array(keys)
    this.observed = new Int32Array(names.lists.size)
    this.ambiguous = new Set(writers.duplicates.map((at) => writers.of(key[at]!, value[at]!)))
  }

  /** @param process the session of each transaction */
  dependencies(process: Int32Array): ReadDependencies {
    const { transactions, happened, observed, ambiguous } = this
    const reads = this.reads()
    this.markObservedAppends()
    const writes = this.writes()
    const known = { transactions, happened, observed, ambiguous }
    // Spreading several objects would take a tenth of the time for minimizing a proof.
    return Object.assign(known, groupIntoSessions(process, happened), reads, writes)
  }

  private reads(): Pick<ReadDependencies, 'firstRead' | 'read' | 'source'> {
    const { size, first, end, kind, outcome } = this.transactions
    const count = this.count(READ)
    const firstRead = new Int32Array(size + 1)
    const read = new Int32Array(count)
    const source = new Int32Array(count)
    let place = 0
    for (let one = 0; one < size; one++) {
      if (outcome[one] === OK)
        for (let at = first[one]!; at < end[one]!; at++) {
          const from = kind[at] === READ ? this.source(at, one) : NONE
          if (from === NONE) continue
          if (from !== INITIAL) this.happened[from] = 1
          read[place] = at
          source[place++] = from
        }
      firstRead[one + 1] = place
    }
    return { firstRead, read: read.subarray(0, place), source: source.subarray(0, place) }
  }

  /** Counts the reads if `wanted` is READ, and the writes otherwise. */
  private count(wanted: number): number {
    const { kind, owner } = this.transactions
    let count = 0
    for (let at = 0; at < owner.length; at++)
      if (owner[at] !== NONE && (kind[at] === READ) === (wanted === READ)) count++
    return count
  }

  /**
   * The transaction whose write a read saw, or INITIAL. NONE if the writer is unknown, ambiguous, failed, or the reader
   * itself.
   */
  private source(at: number, reader: number): number {
    const { key, value, length, encodedInitials } = this.transactions
    if (length[at] === SCALAR) {
      if (value[at] !== encodedInitials.initial[key[at]!]) return this.writer(key[at]!, value[at]!, reader)
      // A transaction may have written the initial value again.
      const isRepeated = this.ambiguous.size > 0 && this.ambiguous.has(this.writers.of(key[at]!, value[at]!))
      return isRepeated ? NONE : INITIAL
    }
    const { start, items } = this.transactions.names.lists
    const [list, elements] = [value[at]!, length[at]!]
    if (elements > this.observed[list]!) this.observed[list] = elements
    const first = start.items[list]!
    // Skip the reader's own appends at the end of the list.
    const own = first + initialElements(this.transactions, key[at]!).length
    for (let last = first + elements - 1; last >= own; last--) {
      const writer = this.writers.of(key[at]!, items[last]!)
      if (writer === NONE || this.transactions.owner[writer] !== reader)
        return this.writer(key[at]!, items[last]!, reader)
    }
    return INITIAL
  }

  private writer(key: number, value: number, reader: number): number {
    const { owner, outcome } = this.transactions
    const writer = this.writers.of(key, value)
    if (writer === NONE || this.ambiguous.has(writer)) return NONE
    const from = owner[writer]!
    return from === reader || outcome[from] === FAIL ? NONE : from
  }

  /** Marks a transaction of unknown outcome as committed if any of its elements appears anywhere in a list read. */
  private markObservedAppends(): void {
    const { names, owner, outcome } = this.transactions
    const { items, start, key } = names.lists
    for (let list = 0; list < this.observed.length; list++)
      for (let place = 0; place < this.observed[list]!; place++) {
        const writer = this.writers.of(key.items[list]!, items[start.items[list]! + place]!)
        if (writer === NONE || this.ambiguous.has(writer)) continue
        if (outcome[owner[writer]!] !== FAIL) this.happened[owner[writer]!] = 1
      }
  }

  private writes(): Pick<ReadDependencies, 'firstWrite' | 'write'> {
    const { size, first, end, kind, key } = this.transactions
    const firstWrite = new Int32Array(size + 1)
    const write = new Int32Array(this.count(WRITE))
    let place = 0
    for (let one = 0; one < size; one++) {
      const from = place
      if (this.happened[one] === 1)
        for (let at = end[one]! - 1; at >= first[one]!; at--) {
          if (kind[at] === READ || this.wrote[key[at]!] === one + 1) continue
          this.wrote[key[at]!] = one + 1
          write[place++] = at
        }
      if (place - from > MAX_LINEAR_SEARCH) write.subarray(from, place).sort((a, b) => key[a]! - key[b]!)
      firstWrite[one + 1] = place
    }
    return { firstWrite, write: write.subarray(0, place) }
  }
}

/** The visibility guarantees, from weakest to strongest. */
export const visibilityGuarantees = ['read-committed', 'monotonic-atomic-view', 'read-atomic', 'causal'] as const

export interface WeakLevel {
  readonly view: (typeof visibilityGuarantees)[number]
  /** If true, a transaction must see all earlier transactions of its session, and commit after them. */
  readonly sessions: boolean
}

/** Whether every history that satisfies `level` also satisfies `other`. */
export const impliesWeakLevel = (level: WeakLevel, other: WeakLevel): boolean =>
  visibilityGuarantees.indexOf(level.view) >= visibilityGuarantees.indexOf(other.view) &&
  (level.sessions || !other.sessions)
