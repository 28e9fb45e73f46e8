/**
 * Infers the version order of each list (Elle, section 4). Lists only grow at the end, so the longest read of a key
 * gives the order of its appends. Unread appends come after all others, in unknown order.
 *
 * Example: 1, 2 and 3 are appended, and the reads are [2] and [2 1]. The order is 2, 1, and then the unread 3.
 *
 * Reads are stored compactly: many reads share one stored list, and each is a prefix of it (`core/history/lists.ts`).
 * The elements of all stored lists are in one array, `lists.items`.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import type { SharedPrefixLists } from '../../../core/history/lists.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { linkMicroOperationsByKey, type SameKeyLinks } from '../chains.ts'
import { APPEND, READ, SCALAR, type TransactionColumns } from '../columns.ts'
import { WriterIndex } from '../writers.ts'

export interface ListVersionOrders extends SameKeyLinks {
  readonly transactions: TransactionColumns
  readonly writers: WriterIndex
  /** For each key: the read that returned the longest list, or NONE if all reads were empty. */
  readonly longest: Int32Array
  /** For each key: the range [begin, end) of `lists.items` that holds its longest read, and thus its version order. */
  readonly begin: Int32Array
  readonly end: Int32Array
  /**
   * For each index into `lists.items`: the append of that element, or else the next append in the list that did not
   * fail, or NONE. An element that occurs twice counts only at its first position.
   */
  readonly following: Int32Array
  /**
   * For each append: the index of its element in `lists.items`, or NONE if the key's longest read does not contain it.
   */
  readonly item: Int32Array
  /** For each stored list: how many leading elements it shares with the longest read of its key. */
  readonly common: Int32Array
  /** For each stored list: the length of the longest prefix that a committed transaction read. */
  readonly read: Int32Array
  /** 1 for an append that appears only in reads that disagree with the longest read of its key. */
  readonly apart: Uint8Array
  /** 1 for an append if the same value was appended to the same key more than once. */
  readonly ambiguous: Uint8Array
}

/** Infers the version order of every key. O(micro-operations + elements) @throws LimitExceededError */
export const inferListVersionOrders = (transactions: TransactionColumns, meter: ResourceMeter): ListVersionOrders => {
  const { names, keys, owner, outcome } = transactions
  const writers = new WriterIndex(transactions)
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
    for (let at = end[key]! - 2; at >= begin[key]!; at--) if (following[at] === NONE) following[at] = following[at + 1]!
  }
  const common = Int32Array.from({ length: lists.size }, (_, list) =>
    commonPrefixLength(lists, list, begin[lists.key.items[list]!]!, end[lists.key.items[list]!]!),
  )
  const apart = new Uint8Array(owner.length)
  for (let list = 0; list < lists.size; list++) {
    const codes = lists.codes(list, read[list]!)
    for (let at = common[list]!; at < codes.length; at++) {
      const append = writers.of(lists.key.items[list]!, codes[at]!)
      if (append !== NONE && item[append] === NONE) apart[append] = 1
    }
  }
  const chains = linkMicroOperationsByKey(transactions)
  const order = { longest, begin, end, following, item, common, read, apart }
  return { ...chains, ...order, transactions, writers, ambiguous }
}

const commonPrefixLength = (
  { items, start, length }: SharedPrefixLists,
  list: number,
  begin: number,
  end: number,
): number => {
  const listStart = start.items[list]!
  const maxLength = Math.min(length.items[list]!, end - begin)
  if (listStart === begin) return maxLength
  let same = 0
  while (same < maxLength && items[listStart + same] === items[begin + same]) same++
  return same
}

/** Whether no read saw the append. Such an append comes after all appends that were read. */
export const isUnread = ({ item, ambiguous, apart }: ListVersionOrders, append: number): boolean =>
  item[append] === NONE && ambiguous[append] === 0 && apart[append] === 0

/** Visits every read of every ok transaction. */
export const forEachRead = (
  { size, first, end, kind, length, outcome }: TransactionColumns,
  visit: (read: number, reader: number, length: number) => void,
): void => {
  for (let one = 0; one < size; one++) {
    if (outcome[one] !== OK) continue
    // A read of nil counts as the empty list.
    for (let at = first[one]!; at < end[one]!; at++)
      if (kind[at] === READ) visit(at, one, length[at] === SCALAR ? 0 : length[at]!)
  }
}

/** Visits every append, whatever the outcome of its transaction. */
export const forEachAppend = (
  { size, first, end, kind }: TransactionColumns,
  visit: (append: number, writer: number) => void,
): void => {
  for (let one = 0; one < size; one++)
    for (let at = first[one]!; at < end[one]!; at++) if (kind[at] === APPEND) visit(at, one)
}

const longestReads = (
  transactions: TransactionColumns,
): { readonly longest: Int32Array; readonly read: Int32Array } => {
  const { keys, key, length, value, names } = transactions
  const longest = new Int32Array(keys).fill(NONE)
  const readLengths = new Int32Array(names.lists.size)
  forEachRead(transactions, (read, _, elements) => {
    if (elements === 0) return
    if (elements > readLengths[value[read]!]!) readLengths[value[read]!] = elements
    const known = longest[key[read]!]!
    if (known === NONE || elements > length[known]!) longest[key[read]!] = read
  })
  return { longest, read: readLengths }
}

/** The code of the last element of a list that was read. */
export const lastElement = ({ names, value }: TransactionColumns, read: number, length: number): number =>
  names.lists.items[names.lists.start.items[value[read]!]! + length - 1]!

/**
 * The index in `lists.items` just after a read's last element; it may equal the key's `end`. NONE if the read is not a
 * prefix of the key's longest read.
 */
export const itemAfter = (
  { transactions: { key, value }, begin, common }: ListVersionOrders,
  read: number,
  length: number,
): number => (length > 0 && length > common[value[read]!]! ? NONE : begin[key[read]!]! + length)
