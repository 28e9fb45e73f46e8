/**
 * Computes which transactions a list read has seen: the writers of all its elements, not only of the last one. Keys
 * whose reads disagree about the order are ignored.
 */
import { FAIL } from '../../../core/history/history.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import type { WriterIndex } from '../writers.ts'
import type { ReadDependencies } from './dependencies.ts'

export class ListObservations {
  /** For each key: the range [begin, end) of the per-element arrays that holds its longest read. */
  readonly begin: Int32Array
  readonly end: Int32Array
  /** The transaction that appended each element, or NONE. */
  readonly writer: Int32Array
  /**
   * For each element: `latest` is the highest transaction number among the writers up to this element. `earliest` is
   * the lowest among the writers from this element on, including writers of unread appends.
   */
  private readonly latest: Int32Array
  private readonly earliest: Int32Array
  /** For each key: the lowest-numbered transaction whose last append to it was never read. */
  private readonly unread: Int32Array

  /** O(elements + writes) */
  constructor(
    private readonly dependencies: ReadDependencies,
    writers: WriterIndex,
  ) {
    const { transactions, observed, ambiguous, write } = dependencies
    const { names, keys, owner, outcome, key: keyOf, size } = transactions
    const { items, start, key } = names.lists
    const longest = findLongestReadLists(dependencies)
    const elements = longest.reduce((sum, storedList) => sum + observed[storedList]!, 0)
    this.begin = new Int32Array(keys)
    this.end = new Int32Array(keys)
    this.writer = new Int32Array(elements).fill(NONE)
    this.latest = new Int32Array(elements)
    this.earliest = new Int32Array(elements)
    this.unread = new Int32Array(keys).fill(size)
    const shown = new Uint8Array(owner.length)
    let place = 0
    for (const storedList of longest) {
      const list = key.items[storedList]!
      this.begin[list] = place
      for (let at = start.items[storedList]!; at < start.items[storedList]! + observed[storedList]!; at++, place++) {
        const append = writers.of(list, items[at]!)
        if (append === NONE || ambiguous.has(append) || outcome[owner[append]!] === FAIL) continue
        this.writer[place] = owner[append]!
        shown[append] = 1
      }
      this.end[list] = place
    }
    for (const at of write)
      if (shown[at] === 0 && owner[at]! < this.unread[keyOf[at]!]!) this.unread[keyOf[at]!] = owner[at]!
    for (let list = 0; list < keys; list++) this.computeWriterBounds(this.begin[list]!, this.end[list]!, list)
  }

  private keyOf(read: number): number {
    return this.dependencies.transactions.key[this.dependencies.read[read]!]!
  }

  private computeWriterBounds(begin: number, end: number, list: number): void {
    const { writer, latest, earliest } = this
    for (let at = begin, highest = NONE; at < end; at++) {
      highest = Math.max(highest, writer[at]!)
      latest[at] = highest
    }
    for (let at = end - 1, lowest = this.unread[list]!; at >= begin; at--) {
      if (writer[at] !== NONE) lowest = Math.min(lowest, writer[at]!)
      earliest[at] = lowest
    }
  }

  get bytes(): number {
    return this.writer.length * 12 + this.begin.length * 12
  }

  /** The index of the last element of a read, not counting the reader's own appends. NONE if there is none. */
  last(read: number): number {
    const { transactions, read: at, source } = this.dependencies
    const key = this.keyOf(read)
    if (source[read] === INITIAL || this.begin[key] === this.end[key]) return NONE
    let element = this.begin[key]! + transactions.length[at[read]!]! - 1
    // Skip the reader's own appends.
    while (this.writer[element] !== source[read]) element--
    return element
  }

  /**
   * The lowest-numbered transaction whose append the read may have missed. The read saw the appends of all
   * lower-numbered transactions to this key.
   */
  missed(read: number): number {
    const { transactions, read: at } = this.dependencies
    const key = this.keyOf(read)
    // Some systems return nil for an empty list.
    const next = this.begin[key]! + Math.max(0, transactions.length[at[read]!]!)
    return next < this.end[key]! ? this.earliest[next]! : this.unread[key]!
  }

  /** Whether transaction `one` appended any element of the read before the last one. O(elements) */
  shows(read: number, one: number): boolean {
    const begin = this.begin[this.keyOf(read)]!
    return this.writer.subarray(begin, Math.max(begin, this.last(read))).includes(one)
  }

  /**
   * Visits the writers of all elements of a read before the last one. It skips the reader and transactions numbered
   * below `since`.
   */
  forEachEarlierWriter(read: number, since: number, visit: (seen: number) => void): void {
    const { transactions, read: at } = this.dependencies
    const begin = this.begin[this.keyOf(read)]!
    const reader = transactions.owner[at[read]!]!
    for (let element = this.last(read) - 1; element >= begin; element--) {
      if (this.latest[element]! < since) return
      const seen = this.writer[element]!
      if (seen >= since && seen !== reader) visit(seen)
    }
  }
}

/**
 * The ww edges of lists: from each writer to the writer of the next element. Unread appends follow all appends that
 * were read, as in Elle. Registers yield no edges. O(elements + writes)
 */
export const listWriteOrder = (dependencies: ReadDependencies, writers: WriterIndex): OrderConstraints => {
  const { transactions, write, observed } = dependencies
  const { names, key, value, owner, outcome } = transactions
  const { items, start, key: keyOf } = names.lists
  const pairs = new OrderConstraints()
  const longest = findLongestReadLists(dependencies)
  /** For each key: the writer of the last element that any read saw. */
  const last = new Int32Array(transactions.keys).fill(NONE)
  const seen = new Uint8Array(longest.length === 0 ? 0 : owner.length)
  for (const storedList of longest) {
    const list = keyOf.items[storedList]!
    for (let at = start.items[storedList]!; at < start.items[storedList]! + observed[storedList]!; at++) {
      const writer = writers.of(list, items[at]!)
      // An element that occurs twice counts only at its first position.
      if (writer === NONE || outcome[owner[writer]!] === FAIL || seen[writer] === 1) continue
      seen[writer] = 1
      const before = last[list]!
      if (before !== NONE && before !== owner[writer]) pairs.add(before, owner[writer]!, NONE)
      last[list] = owner[writer]!
    }
  }
  if (longest.length === 0) return pairs
  for (const at of write) {
    const before = last[key[at]!]!
    const unread = seen[at] === 0 && writers.of(key[at]!, value[at]!) === at
    if (before !== NONE && before !== owner[at] && unread) pairs.add(before, owner[at]!, NONE)
  }
  return pairs
}

/**
 * For each key, finds the stored list that holds its longest read. Keys whose reads are not all prefixes of that list
 * are left out.
 */
export const findLongestReadLists = ({ transactions, observed }: ReadDependencies): readonly number[] => {
  const { lists } = transactions.names
  const best = new Map<number, number>()
  for (let storedList = 0; storedList < observed.length; storedList++) {
    const known = best.get(lists.key.items[storedList]!)
    if (observed[storedList]! > (known === undefined ? 0 : observed[known]!))
      best.set(lists.key.items[storedList]!, storedList)
  }
  // Drop keys with incompatible reads. They have no well-defined version order, so minimizing the history could change
  // the order.
  for (let storedList = 0; storedList < observed.length; storedList++) {
    const key = lists.key.items[storedList]!
    const known = best.get(key)
    if (known === undefined || known === storedList) continue
    const codes = lists.codes(known, observed[known]!)
    if (lists.codes(storedList, observed[storedList]!).some((code, at) => codes[at] !== code)) best.delete(key)
  }
  return [...best.values()]
}
