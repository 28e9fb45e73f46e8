/**
 * What lists tell about the transactions that appended to them: the reader of a list saw the transactions of all
 * its elements, not only of the last one. Lists that contradict each other are ignored.
 */
import { FAIL } from '../../../core/history/history.ts'
import { NONE } from '../../../core/history/typed-arrays.ts'
import { Implied } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import type { Writers } from '../writers.ts'
import type { Dependencies } from './dependencies.ts'

export class Lists {
  /** The elements of the longest list of each key are those from `begin[key]` on, before `end[key]`. */
  readonly begin: Int32Array
  readonly end: Int32Array
  /** The transaction that appended each element, or NONE. */
  readonly writer: Int32Array
  /** The latest of the transactions that appended an element or one in front of it; the earliest of the others behind. */
  private readonly latest: Int32Array
  private readonly earliest: Int32Array
  /** The earliest transaction of which no list of a key shows the last append. */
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

  /** The element by which a read saw the transaction that it read from, or NONE. */
  last(read: number): number {
    const { transactions, read: at, source } = this.dependencies
    const key = this.keyOf(read)
    if (source[read] === INITIAL || this.begin[key] === this.end[key]) return NONE
    let element = this.begin[key]! + transactions.length[at[read]!]! - 1
    // Behind it stands what the reader appended itself.
    while (this.writer[element] !== source[read]) element--
    return element
  }

  /** The earliest transaction whose append a read may have missed: it saw all before that one that appended to the key. */
  missed(read: number): number {
    const { transactions, read: at } = this.dependencies
    const key = this.keyOf(read)
    // No list, which is what some systems answer, is the empty one.
    const next = this.begin[key]! + Math.max(0, transactions.length[at[read]!]!)
    return next < this.end[key]! ? this.earliest[next]! : this.unread[key]!
  }

  /** Whether a read saw a transaction by an element in front of the last one. O(elements) */
  shows(read: number, one: number): boolean {
    const begin = this.begin[this.keyOf(read)]!
    return this.writer.subarray(begin, Math.max(begin, this.last(read))).includes(one)
  }

  /** Calls a function with the other transactions from `since` on whose elements a read saw in front of the last one. */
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
 * Each transaction before the one that installed the next version of some list. A list shows all appends before it, and what
 * nobody ever read came behind what was read (as in Elle). Registers show nothing of the kind. O(elements + writes)
 */
export const versionsOf = (dependencies: Dependencies, writers: Writers): Implied => {
  const { transactions, write, observed } = dependencies
  const { names, key, value, owner, outcome } = transactions
  const { items, start, key: keyOf } = names.lists
  const pairs = new Implied()
  const longest = longestSpines(dependencies)
  /** The transaction that installed the last version of each list that was read. */
  const last = new Int32Array(transactions.keys).fill(NONE)
  const seen = new Uint8Array(longest.length === 0 ? 0 : owner.length)
  for (const spine of longest) {
    const list = keyOf.items[spine]!
    for (let at = start.items[spine]!; at < start.items[spine]! + observed[spine]!; at++) {
      const writer = writers.of(list, items[at]!)
      // An element that stands there twice has its first place.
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

/** The spine of the longest list that was read of each key, where all that was read of it are beginnings of that. */
export const longestSpines = ({ transactions, observed }: Dependencies): readonly number[] => {
  const { lists } = transactions.names
  const best = new Map<number, number>()
  for (let spine = 0; spine < observed.length; spine++) {
    const known = best.get(lists.key.items[spine]!)
    if (observed[spine]! > (known === undefined ? 0 : observed[known]!))
      best.set(lists.key.items[spine]!, spine)
  }
  // Lists that contradict each other tell no order, and a part of them would tell another one than all.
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
