/**
 * Infers the version order of each list (Elle, section 4). Lists only grow at the end, so the longest read of a key gives
 * the order of its appends. Unread appends come after all others, in unknown order.
 *
 * Example: 1, 2 and 3 are appended, and the reads are [2] and [2 1]. The order is 2, 1, and then the unread 3.
 *
 * An "item" is an index into `lists.items`. A "spine" is a stored list that reads are prefixes of (`core/history/lists.ts`).
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import type { SharedPrefixLists } from '../../../core/history/lists.ts'
import type { Meter } from '../../../shared/limits.ts'
import { type Chains, chainsOf } from '../chains.ts'
import { APPEND, READ, SCALAR, type Transactions } from '../columns.ts'
import { Writers } from '../writers.ts'

export interface Versions extends Chains {
  readonly transactions: Transactions
  readonly writers: Writers
  /** The micro-operation that read the longest list of each key, or NONE where all were empty. */
  readonly longest: Int32Array
  /** By key: its version order is the range [begin, end) of `lists.items`. */
  readonly begin: Int32Array
  readonly end: Int32Array
  /**
   * By item: the first append at or after it whose transaction did not fail, or NONE. An element that occurs twice counts
   * only at its first position.
   */
  readonly following: Int32Array
  /** By append: its item in the version order, or NONE if the longest read does not contain it. */
  readonly item: Int32Array
  /** By spine: the length of its common prefix with the version order of its key. */
  readonly common: Int32Array
  /** By spine: the length of its longest read. */
  readonly read: Int32Array
  /** 1 for appends that were read, but only in lists that contradict the order of their key. */
  readonly apart: Uint8Array
  /** 1 for appends whose value is not unique for their key. */
  readonly ambiguous: Uint8Array
}

/** O(micro-operations + elements) @throws OutOfLimits */
export const versionsOf = (transactions: Transactions, meter: Meter): Versions => {
  const { names, keys, owner, outcome } = transactions
  const writers = new Writers(transactions)
  const { longest, read } = longestReads(transactions)
  const ambiguous = writers.ambiguous()
  const { lists } = names
  const begin = new Int32Array(keys)
  const end = new Int32Array(keys)
  const following = new Int32Array(lists.items.length).fill(NONE)
  const item = new Int32Array(owner.length).fill(NONE)
  meter.hold(writers.bytes + owner.length * 14 + following.byteLength)
  for (let key = 0; key < keys; key++) {
    const known = longest[key]!
    if (known === NONE) continue
    begin[key] = lists.start.items[transactions.value[known]!]!
    end[key] = begin[key]! + transactions.length[known]!
    for (let at = begin[key]!; at < end[key]!; at++) {
      meter.step()
      const append = writers.of(key, lists.items[at]!)
      if (append === NONE || ambiguous[append] === 1 || item[append] !== NONE) continue
      item[append] = at
      if (outcome[owner[append]!] !== FAIL) following[at] = append
    }
    for (let at = end[key]! - 2; at >= begin[key]!; at--)
      if (following[at] === NONE) following[at] = following[at + 1]!
  }
  const common = Int32Array.from({ length: lists.size }, (_, spine) =>
    inCommon(lists, spine, begin[lists.key.items[spine]!]!, end[lists.key.items[spine]!]!),
  )
  const apart = new Uint8Array(owner.length)
  for (let spine = 0; spine < lists.size; spine++) {
    const codes = lists.codes(spine, read[spine]!)
    for (let at = common[spine]!; at < codes.length; at++) {
      const append = writers.of(lists.key.items[spine]!, codes[at]!)
      if (append !== NONE && item[append] === NONE) apart[append] = 1
    }
  }
  const chains = chainsOf(transactions)
  const order = { longest, begin, end, following, item, common, read, apart }
  return { ...chains, ...order, transactions, writers, ambiguous }
}

const inCommon = (
  { items, start, length }: SharedPrefixLists,
  spine: number,
  begin: number,
  end: number,
): number => {
  const own = start.items[spine]!
  const most = Math.min(length.items[spine]!, end - begin)
  if (own === begin) return most
  let same = 0
  while (same < most && items[own + same] === items[begin + same]) same++
  return same
}

/** Whether no read saw the append, which puts it after all appends that were read. */
export const isUnread = ({ item, ambiguous, apart }: Versions, append: number): boolean =>
  item[append] === NONE && ambiguous[append] === 0 && apart[append] === 0

/** Visits every read of every ok transaction. */
export const eachRead = (
  { size, first, end, kind, length, outcome }: Transactions,
  visit: (read: number, reader: number, length: number) => void,
): void => {
  for (let one = 0; one < size; one++) {
    if (outcome[one] !== OK) continue
    // // A read of nil counts as the empty list.
    for (let at = first[one]!; at < end[one]!; at++)
      if (kind[at] === READ) visit(at, one, length[at] === SCALAR ? 0 : length[at]!)
  }
}

/** Visits every append, whatever the outcome of its transaction. */
export const eachAppend = (
  { size, first, end, kind }: Transactions,
  visit: (append: number, writer: number) => void,
): void => {
  for (let one = 0; one < size; one++)
    for (let at = first[one]!; at < end[one]!; at++) if (kind[at] === APPEND) visit(at, one)
}

const longestReads = (
  transactions: Transactions,
): { readonly longest: Int32Array; readonly read: Int32Array } => {
  const { keys, key, length, value, names } = transactions
  const longest = new Int32Array(keys).fill(NONE)
  const spines = new Int32Array(names.lists.size)
  eachRead(transactions, (read, _, elements) => {
    if (elements === 0) return
    if (elements > spines[value[read]!]!) spines[value[read]!] = elements
    const known = longest[key[read]!]!
    if (known === NONE || elements > length[known]!) longest[key[read]!] = read
  })
  return { longest, read: spines }
}

/** The code of the last element of a list that was read. */
export const lastElement = ({ names, value }: Transactions, read: number, length: number): number =>
  names.lists.items[names.lists.start.items[value[read]!]! + length - 1]!

/** The item after a read's last element, which may be the key's `end`. NONE if the read is not a prefix of the version order. */
export const itemAfter = (
  { transactions: { key, value }, begin, common }: Versions,
  read: number,
  length: number,
): number => (length > 0 && length > common[value[read]!]! ? NONE : begin[key[read]!]! + length)
