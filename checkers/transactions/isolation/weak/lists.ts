/**
 * Visibility for lists: a reader has seen the writer of every element in the list, and not only the writer of the last one.
 * Keys with incompatible reads are ignored.
 */
import { FAIL } from '../../../core/history/history.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import { OrderConstraints } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import type { Writers } from '../writers.ts'
import type { Dependencies } from './dependencies.ts'

export class Lists {
  /** By key: the elements of its longest read are the range [begin, end). */
  readonly begin: Int32Array
  readonly end: Int32Array
  /** The transaction that appended each element, or NONE. */
  readonly writer: Int32Array
  /**
   * By element. `latest` is the highest writer up to and including it. `earliest` is the lowest writer from it on, including
   * the writers of unread appends.
   */
  private readonly latest: Int32Array
  private readonly earliest: Int32Array
  /** By key: the lowest transaction whose last append no read shows. */
  private readonly unread: Int32Array

  /** O(elements + writes) */
  constructor(
    private readonly dependencies: Dependencies,
    writers: Writers,
  ) {
    const { transactions, observed, ambiguous, write } = dependencies
    const { names, keys, owner, outcome, key: keyOf, size } = transactions
    const { items, start, key } = names.lists
    const longest = longestSpines(dependencies)
    const elements = longest.reduce((sum, spine) => sum + observed[spine]!, 0)
    this.begin = new Int32Array(keys)
    this.end = new Int32Array(keys)
    this.writer = new Int32Array(elements).fill(NONE)
    this.latest = new Int32Array(elements)
    this.earliest = new Int32Array(elements)
    this.unread = new Int32Array(keys).fill(size)
    const shown = new Uint8Array(owner.length)
    let place = 0
    for (const spine of longest) {
      const list = key.items[spine]!
      this.begin[list] = place
      for (
        let at = start.items[spine]!;
        at < start.items[spine]! + observed[spine]!;
        at++, place++
      ) {
        const append = writers.of(list, items[at]!)
        if (append === NONE || ambiguous.has(append) || outcome[owner[append]!] === FAIL) continue
        this.writer[place] = owner[append]!
        shown[append] = 1
      }
      this.end[list] = place
    }
    for (const at of write)
      if (shown[at] === 0 && owner[at]! < this.unread[keyOf[at]!]!)
        this.unread[keyOf[at]!] = owner[at]!
    for (let list = 0; list < keys; list++) this.bound(this.begin[list]!, this.end[list]!, list)
  }

  private keyOf(read: number): number {
    return this.dependencies.transactions.key[this.dependencies.read[read]!]!
  }

  private bound(begin: number, end: number, list: number): void {
    const { writer, latest, earliest } = this
    for (let at = begin, most = NONE; at < end; at++) {
      most = Math.max(most, writer[at]!)
      latest[at] = most
    }
    for (let at = end - 1, least = this.unread[list]!; at >= begin; at--) {
      if (writer[at] !== NONE) least = Math.min(least, writer[at]!)
      earliest[at] = least
    }
  }

  get bytes(): number {
    return this.writer.length * 12 + this.begin.length * 12
  }

  /** The index of the last element that a read saw from its source transaction, or NONE. */
  last(read: number): number {
    const { transactions, read: at, source } = this.dependencies
    const key = this.keyOf(read)
    if (source[read] === INITIAL || this.begin[key] === this.end[key]) return NONE
    let element = this.begin[key]! + transactions.length[at[read]!]! - 1
    // // Skip the reader's own appends.
    while (this.writer[element] !== source[read]) element--
    return element
  }

  /**
   * The lowest transaction whose append the read may have missed. The read saw every lower transaction that appended to the
   * key.
   */
  missed(read: number): number {
    const { transactions, read: at } = this.dependencies
    const key = this.keyOf(read)
    // // Some systems return nil for an empty list.
    const next = this.begin[key]! + Math.max(0, transactions.length[at[read]!]!)
    return next < this.end[key]! ? this.earliest[next]! : this.unread[key]!
  }

  /** Whether transaction `one` wrote an element before `last(read)`. O(elements) */
  shows(read: number, one: number): boolean {
    const begin = this.begin[this.keyOf(read)]!
    return this.writer.subarray(begin, Math.max(begin, this.last(read))).includes(one)
  }

  /** Visits the writers of the elements before `last(read)`, except the reader and transactions numbered below `since`. */
  eachInFront(read: number, since: number, visit: (seen: number) => void): void {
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
 * The ww edges of lists: from each writer to the writer of the next element. Unread appends follow all appends that were
 * read, as in Elle. Registers yield no edges. O(elements + writes)
 */
export const listWriteOrder = (dependencies: Dependencies, writers: Writers): OrderConstraints => {
  const { transactions, write, observed } = dependencies
  const { names, key, value, owner, outcome } = transactions
  const { items, start, key: keyOf } = names.lists
  const pairs = new OrderConstraints()
  const longest = longestSpines(dependencies)
  /** By key: the writer of the last element that was read. */
  const last = new Int32Array(transactions.keys).fill(NONE)
  const seen = new Uint8Array(longest.length === 0 ? 0 : owner.length)
  for (const spine of longest) {
    const list = keyOf.items[spine]!
    for (let at = start.items[spine]!; at < start.items[spine]! + observed[spine]!; at++) {
      const writer = writers.of(list, items[at]!)
      // // An element that occurs twice counts only at its first position.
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

/** The spine of each key's longest read. A key is omitted unless all its reads are prefixes of that one. */
export const longestSpines = ({ transactions, observed }: Dependencies): readonly number[] => {
  const { lists } = transactions.names
  const best = new Map<number, number>()
  for (let spine = 0; spine < observed.length; spine++) {
    const known = best.get(lists.key.items[spine]!)
    if (observed[spine]! > (known === undefined ? 0 : observed[known]!))
      best.set(lists.key.items[spine]!, spine)
  }
  // // Incompatible reads define no version order: a subset of them could give a different order than the whole history.
  for (let spine = 0; spine < observed.length; spine++) {
    const key = lists.key.items[spine]!
    const known = best.get(key)
    if (known === undefined || known === spine) continue
    const codes = lists.codes(known, observed[known]!)
    if (lists.codes(spine, observed[spine]!).some((code, at) => codes[at] !== code))
      best.delete(key)
  }
  return [...best.values()]
}
