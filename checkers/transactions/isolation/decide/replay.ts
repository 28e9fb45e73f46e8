/**
 * Verifies a commit order before a level is reported as valid, by replaying the transactions against an in-memory
 * store. It shares no code with the search. O(micro-operations + elements of lists + scans · keys)
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import { appendTo } from '../../../core/maps.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { getKeyName, initialElements, READ, SCALAR, type TransactionColumns, valueOfCode } from '../columns.ts'
import type { PredicateScan } from '../scans.ts'
import { type LevelDefinition, REAL_TIME, SESSION } from './levels.ts'
import type { CommitOrderProblem } from './read-footprints.ts'

/**
 * Replays the transactions in the given order, and returns whether the level allows the order and every read gets its
 * recorded value.
 * @param events the order: `t` means that transaction `t` takes its snapshot, and `~t` means that it commits
 */
export const isValidCommitOrder = (
  { transactions, type, scans }: Pick<CommitOrderProblem, 'transactions' | 'type' | 'scans'>,
  { view, given, allowsPhantoms }: LevelDefinition,
  events: Int32Array,
  meter: ResourceMeter,
): boolean => {
  const { size, first, end, kind, key, outcome } = transactions
  if (given === REAL_TIME && !keepsRealTime(transactions, events)) return false
  const store = type === 'list-append' ? new ListStore(transactions) : new RegisterStore(transactions)
  const scansOf = new Map<number, PredicateScan[]>()
  for (const scan of allowsPhantoms ? [] : scans) appendTo(scansOf, scan.transaction, scan)
  const begun = new Int32Array(size).fill(NONE)
  const committed = new Int32Array(size).fill(NONE)
  const changed = new Int32Array(transactions.keys).fill(NONE)

  const begin = (one: number, now: number): boolean => {
    if (begun[one] !== NONE || outcome[one] === FAIL) return false
    begun[one] = now
    if (outcome[one] !== OK) return true
    const ownScans = scansOf.size === 0 ? undefined : scansOf.get(one)
    for (let at = first[one]!, next = 0; at <= end[one]!; at++) {
      while (ownScans?.[next]?.step === at - first[one]!) {
        meter.poll()
        if (store.scanMissesRow(ownScans[next++]!, one)) return false
      }
      if (at === end[one]) break
      if (kind[at] !== READ) store.write(at, one)
      else if (!store.matchesRead(at, one)) return false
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
  for (let one = 0; one < size; one++) if (outcome[one] === OK && committed[one] === NONE) return false
  return given !== SESSION || keepsSessions(transactions, begun, committed)
}

/** Whether the order respects real time: if T1 completed before T2 was invoked, T1 commits before T2 begins. */
const keepsRealTime = ({ invoked, completed, outcome }: TransactionColumns, events: Int32Array): boolean => {
  let latest = NONE
  for (let now = 0; now < events.length; now++) {
    const event = events[now]!
    if (event >= 0) latest = Math.max(latest, invoked[event]!)
    else if (outcome[~event] === OK && completed[~event]! < latest) return false
  }
  return true
}

const keepsSessions = (
  { size, process, outcome }: TransactionColumns,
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

/**
 * An in-memory register store for the replay. Each transaction runs all its operations when it begins, and its writes
 * stay private until it commits.
 */
class RegisterStore {
  private readonly values: Int32Array
  private readonly ownValues: Int32Array
  private readonly ownWriter: Int32Array

  constructor(private readonly transactions: TransactionColumns) {
    this.values = transactions.encodedInitials.initial.slice()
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

  matchesRead(read: number, one: number): boolean {
    return this.get(this.transactions.key[read]!, one) === this.transactions.value[read]
  }

  /** Whether the scan failed to return a matching row. */
  scanMissesRow({ matches, rows }: PredicateScan, one: number): boolean {
    const { transactions } = this
    return this.values.some(
      (_, key) =>
        matches(valueOfCode(transactions, this.get(key, one))) && !rows.has(String(getKeyName(transactions, key))),
    )
  }

  private get(key: number, one: number): number {
    return this.ownWriter[key] === one ? this.ownValues[key]! : this.values[key]!
  }
}

/**
 * An in-memory list store for the replay. A transaction's uncommitted appends are kept after the committed elements, in
 * space that the next commit reuses.
 */
class ListStore {
  private readonly items: Int32Array
  /**
   * For each key: where its list starts in `items`, where the committed elements end, and where the uncommitted ones
   * end.
   */
  private readonly start: Int32Array
  private readonly end: Int32Array
  private readonly ownEnd: Int32Array
  private readonly ownWriter: Int32Array
  /**
   * For each list stored in the history: how many leading elements were already compared with the store. Reads share
   * stored lists, so this avoids comparing the same prefix again.
   */
  private readonly compared: Int32Array

  constructor(private readonly transactions: TransactionColumns) {
    const { keys, key, kind, owner, names } = transactions
    const start = new Int32Array(keys + 1)
    for (let at = 0; at < owner.length; at++) if (kind[at] !== READ && owner[at] !== NONE) start[key[at]! + 1]!++
    for (let one = 0; one < keys; one++) start[one + 1]! += start[one]! + initialElements(transactions, one).length
    this.items = new Int32Array(start[keys]!)
    this.start = start
    this.end = start.slice()
    for (const [one, elements] of transactions.encodedInitials.elements) {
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

  matchesRead(read: number, one: number): boolean {
    const { names, value } = this.transactions
    const key = this.transactions.key[read]!
    const length = this.transactions.length[read] === SCALAR ? 0 : this.transactions.length[read]!
    const start = this.start[key]!
    if (length !== this.endFor(key, one) - start) return false
    if (length === 0) return true
    const list = value[read]!
    const offset = names.lists.start.items[list]!
    for (let index = this.compared[list]!; index < length; index++)
      if (names.lists.items[offset + index] !== this.items[start + index]) return false
    this.compared[list] = this.end[key]! - start
    return true
  }

  /** Always false, because list-append histories have no predicate reads. */
  scanMissesRow(): boolean {
    return false
  }

  private endFor(key: number, one: number): number {
    return this.ownWriter[key] === one ? this.ownEnd[key]! : this.end[key]!
  }
}
