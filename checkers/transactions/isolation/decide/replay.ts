/**
 * Verifies a commit order before a level is reported as valid, by replaying the transactions against an in-memory store. It
 * shares no code with the search. O(micro-operations + elements of lists + scans · keys)
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import { appendTo } from '../../../core/maps.ts'
import type { Meter } from '../../../shared/limits.ts'
import { initialElements, keyOf, READ, SCALAR, type Transactions, valueFor } from '../columns.ts'
import type { Scan } from '../scans.ts'
import { type Level, REAL_TIME, SESSION } from './levels.ts'
import type { Problem } from './read-footprints.ts'

/**
 * @param events `one` where a transaction takes its snapshot, and `~one` where it commits
 * @returns whether the run is one that the level allows, and every read returns what the history says
 */
export const replays = (
  { transactions, type, scans }: Pick<Problem, 'transactions' | 'type' | 'scans'>,
  { view, given, allowsPhantoms }: Level,
  events: Int32Array,
  meter: Meter,
): boolean => {
  const { size, first, end, kind, key, outcome } = transactions
  if (given === REAL_TIME && !keepsRealTime(transactions, events)) return false
  const store = type === 'list-append' ? new Lists(transactions) : new Registers(transactions)
  const scansOf = new Map<number, Scan[]>()
  for (const scan of allowsPhantoms ? [] : scans) appendTo(scansOf, scan.transaction, scan)
  const begun = new Int32Array(size).fill(NONE)
  const committed = new Int32Array(size).fill(NONE)
  const changed = new Int32Array(transactions.keys).fill(NONE)

  const begin = (one: number, now: number): boolean => {
    if (begun[one] !== NONE || outcome[one] === FAIL) return false
    begun[one] = now
    if (outcome[one] !== OK) return true
    const own = scansOf.size === 0 ? undefined : scansOf.get(one)
    for (let at = first[one]!, next = 0; at <= end[one]!; at++) {
      while (own?.[next]?.step === at - first[one]!) {
        meter.poll()
        if (store.misses(own[next++]!, one)) return false
      }
      if (at === end[one]) break
      if (kind[at] !== READ) store.write(at, one)
      else if (!store.shows(at, one)) return false
    }
    return true
  }
  const commit = (one: number, now: number): boolean => {
    if (begun[one] === NONE || committed[one] !== NONE) return false
    if (view === 'serializable' && begun[one] !== now - 1) return false
    committed[one] = now
    for (let at = first[one]!; at < end[one]!; at++) {
      if (kind[at] === READ) continue
      const last = changed[key[at]!]!
      if (view === 'snapshot' && last > begun[one]! && last !== now) return false
      changed[key[at]!] = now
      store.commit(at)
    }
    return true
  }

  for (let now = 0; now < events.length; now++) {
    const event = events[now]!
    meter.step()
    if (!(event >= 0 ? begin(event, now) : commit(~event, now))) return false
  }
  for (let one = 0; one < size; one++)
    if (outcome[one] === OK && committed[one] === NONE) return false
  return given !== SESSION || keepsSessions(transactions, begun, committed)
}

/** Whether each ok transaction commits before the begin of every transaction that was invoked after it completed. */
const keepsRealTime = (
  { invoked, completed, outcome }: Transactions,
  events: Int32Array,
): boolean => {
  let latest = NONE
  for (let now = 0; now < events.length; now++) {
    const event = events[now]!
    if (event >= 0) latest = Math.max(latest, invoked[event]!)
    else if (outcome[~event] === OK && completed[~event]! < latest) return false
  }
  return true
}

const keepsSessions = (
  { size, process, outcome }: Transactions,
  begun: Int32Array,
  committed: Int32Array,
): boolean => {
  const last = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (begun[one] === NONE) continue
    if (begun[one]! < (last.get(process[one]!) ?? NONE)) return false
    if (outcome[one] === OK) last.set(process[one]!, committed[one]!)
  }
  return true
}

/** A transaction runs all its steps at its begin. Until it commits, only the transaction itself sees its writes. */
class Registers {
  private readonly values: Int32Array
  private readonly ownValues: Int32Array
  private readonly ownWriter: Int32Array

  constructor(private readonly transactions: Transactions) {
    this.values = transactions.beginning.initial.slice()
    this.ownValues = new Int32Array(transactions.keys)
    this.ownWriter = new Int32Array(transactions.keys).fill(NONE)
  }

  write(at: number, one: number): void {
    const { key, value } = this.transactions
    this.ownValues[key[at]!] = value[at]!
    this.ownWriter[key[at]!] = one
  }

  commit(at: number): void {
    this.values[this.transactions.key[at]!] = this.transactions.value[at]!
  }

  shows(read: number, one: number): boolean {
    return this.get(this.transactions.key[read]!, one) === this.transactions.value[read]
  }

  /** Whether the scan failed to return a matching row. */
  misses({ matches, rows }: Scan, one: number): boolean {
    const { transactions } = this
    return this.values.some(
      (_, key) =>
        matches(valueFor(transactions, this.get(key, one))) &&
        !rows.has(String(keyOf(transactions, key))),
    )
  }

  private get(key: number, one: number): number {
    return this.ownWriter[key] === one ? this.ownValues[key]! : this.values[key]!
  }
}

/** The store for lists. Uncommitted appends are kept after the committed elements, where the next commit overwrites them. */
class Lists {
  private readonly items: Int32Array
  /** By key: indexes into `items`. */
  private readonly start: Int32Array
  private readonly end: Int32Array
  private readonly ownEnd: Int32Array
  private readonly ownWriter: Int32Array
  /** By spine: how many of its elements are known to equal committed ones. Most reads are prefixes of few spines. */
  private readonly compared: Int32Array

  constructor(private readonly transactions: Transactions) {
    const { keys, key, kind, owner, names } = transactions
    const start = new Int32Array(keys + 1)
    for (let at = 0; at < owner.length; at++)
      if (kind[at] !== READ && owner[at] !== NONE) start[key[at]! + 1]!++
    for (let one = 0; one < keys; one++)
      start[one + 1]! += start[one]! + initialElements(transactions, one).length
    this.items = new Int32Array(start[keys]!)
    this.start = start
    this.end = start.slice()
    for (const [one, elements] of transactions.beginning.elements) {
      this.items.set(elements, start[one])
      this.end[one]! += elements.length
    }
    this.ownEnd = new Int32Array(keys)
    this.ownWriter = new Int32Array(keys).fill(NONE)
    this.compared = new Int32Array(names.lists.size)
  }

  write(at: number, one: number): void {
    const key = this.transactions.key[at]!
    const end = this.endFor(key, one)
    this.items[end] = this.transactions.value[at]!
    this.ownEnd[key] = end + 1
    this.ownWriter[key] = one
  }

  commit(at: number): void {
    this.items[this.end[this.transactions.key[at]!]!++] = this.transactions.value[at]!
  }

  shows(read: number, one: number): boolean {
    const { names, value } = this.transactions
    const key = this.transactions.key[read]!
    const length = this.transactions.length[read] === SCALAR ? 0 : this.transactions.length[read]!
    const start = this.start[key]!
    if (length !== this.endFor(key, one) - start) return false
    if (length === 0) return true
    const spine = value[read]!
    const offset = names.lists.start.items[spine]!
    for (let place = this.compared[spine]!; place < length; place++)
      if (names.lists.items[offset + place] !== this.items[start + place]) return false
    this.compared[spine] = this.end[key]! - start
    return true
  }

  /** Lists have no scans. */
  misses(): boolean {
    return false
  }

  private endFor(key: number, one: number): number {
    return this.ownWriter[key] === one ? this.ownEnd[key]! : this.end[key]!
  }
}
