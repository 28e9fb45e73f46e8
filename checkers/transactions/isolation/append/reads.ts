/**
 * Finds list-append anomalies that need no cycle: aborted and intermediate reads (Adya's G1a and G1b), garbage reads,
 * duplicate elements and incompatible orders.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import type { AnomalyTally } from '../anomaly-tally.ts'
import { initialElements, type TransactionColumns } from '../columns.ts'
import {
  describeRead,
  formatKey,
  formatList,
  formatRead,
  formatValue,
  operation,
  toInvocationIndexes,
} from '../describe.ts'
import { forEachRead, type ListVersionOrders, lastElement } from './versions.ts'

/**
 * Adds an anomaly to the tally for each read that is invalid in every order. O(micro-operations + elements) @throws
 * LimitExceededError
 */
export const findWrongReads = (versions: ListVersionOrders, tally: AnomalyTally, meter: ResourceMeter): void => {
  const invalid = findInvalidElements(versions, meter)
  const { transactions, common } = versions
  const { garbage, aborted, repeated } = invalid
  const hasInvalidElement = Uint8Array.from(garbage, (index, list) =>
    index === NONE && aborted[list] === NONE && repeated[list] === NONE ? 0 : 1,
  )
  /** Keys for which an incompatible order was already reported. */
  const reportedKeys = new Set<number>()
  forEachRead(transactions, (read, reader, length) => {
    meter.step()
    checkInitialElements(transactions, read, length, tally)
    if (length === 0) return
    const list = transactions.value[read]!
    if (hasInvalidElement[list] === 1) reportInvalidElements(versions, invalid, read, length, tally)
    if (length > common[list]! && !reportedKeys.has(transactions.key[read]!)) {
      reportedKeys.add(transactions.key[read]!)
      reportIncompatibleOrder(versions, read, tally)
    }
    findIntermediateRead(versions, read, reader, length, tally)
  })
}

/** Reports a read that does not start with the list's initial elements. */
const checkInitialElements = (
  transactions: TransactionColumns,
  read: number,
  length: number,
  tally: AnomalyTally,
): void => {
  const { key, names, value, owner } = transactions
  const initial = initialElements(transactions, key[read]!)
  if (initial.length === 0) return
  const codes = length === 0 ? [] : names.lists.codes(value[read]!, length)
  if (initial.every((code, index) => codes[index] === code)) return
  tally.add('garbage-read', () => ({
    summary: `${describeRead(transactions, read)}, although the list began with ${formatList(transactions, initial)}`,
    ops: toInvocationIndexes(transactions, [owner[read]!]),
  }))
}

/** Reports the aborted, garbage and duplicate elements of a read. */
const reportInvalidElements = (
  { transactions, writers }: ListVersionOrders,
  invalid: InvalidElements,
  read: number,
  length: number,
  tally: AnomalyTally,
): void => {
  const { key, owner, value, names } = transactions
  const report = (column: Int32Array, type: string, why: (element: string, writer: string) => string): void => {
    const index = column[value[read]!]!
    if (index === NONE || index >= length) return
    tally.add(type, () => {
      const code = names.lists.codes(value[read]!, index + 1)[index]!
      const append = writers.of(key[read]!, code)
      const writer = append === NONE ? [] : [owner[append]!]
      const name = writer.map((one) => operation(transactions, one)).join()
      return {
        summary: `${describeRead(transactions, read)}${why(formatValue(transactions, code), name)}`,
        ops: toInvocationIndexes(transactions, [owner[read]!, ...writer]),
      }
    })
  }
  report(invalid.aborted, 'G1a', (element, writer) => `, although ${writer}, which appended ${element}, failed`)
  report(invalid.garbage, 'garbage-read', (element) => `, although nobody appended ${element}`)
  report(invalid.repeated, 'duplicate-elements', (element) => `: ${element} stands there twice`)
}

const reportIncompatibleOrder = (
  { transactions, longest }: ListVersionOrders,
  read: number,
  tally: AnomalyTally,
): void => {
  const { key, owner } = transactions
  const other = longest[key[read]!]!
  tally.add('incompatible-order', () => ({
    summary:
      `${describeRead(transactions, read)}, and ${operation(transactions, owner[other]!)} read ${formatRead(transactions, other)}: ` +
      'neither is the beginning of the other, so they cannot come from one list',
    ops: toInvocationIndexes(transactions, [owner[read]!, owner[other]!]),
  }))
}

const findIntermediateRead = (
  versions: ListVersionOrders,
  read: number,
  reader: number,
  length: number,
  tally: AnomalyTally,
): void => {
  const { transactions, writers, intermediate, following, item, begin, longest } = versions
  const { key, owner, outcome, value } = transactions
  const listKey = key[read]!
  const at = begin[listKey]! + length - 1
  const isFromLongestRead = value[read] === value[longest[listKey]!] && item[following[at]!] === at
  const append = isFromLongestRead ? following[at]! : writers.of(listKey, lastElement(transactions, read, length))
  if (append === NONE || intermediate[append] === 0 || owner[append] === reader) return
  const writer = owner[append]!
  if (outcome[writer] === FAIL || versions.ambiguous[append] === 1) return
  tally.add('G1b', () => ({
    summary:
      `${describeRead(transactions, read)}, an intermediate state of ${operation(transactions, writer)}, ` +
      `which appended more to ${formatKey(transactions, listKey)} after ` +
      formatValue(transactions, value[append]!),
    ops: toInvocationIndexes(transactions, [reader, writer]),
  }))
}

/**
 * For each stored list: the index of its first invalid element of each kind, or NONE. Many reads share one stored list
 * as prefixes of it, so scanning the stored lists is cheaper than scanning every read.
 */
interface InvalidElements {
  /** No transaction appended the element. */
  readonly garbage: Int32Array
  /** A failed transaction appended the element. */
  readonly aborted: Int32Array
  /** The element occurs a second time, although it was appended once. */
  readonly repeated: Int32Array
}

/**
 * Scans every stored list for garbage, aborted and duplicate elements. O(micro-operations + elements)
 * @throws LimitExceededError
 */
const findInvalidElements = (versions: ListVersionOrders, meter: ResourceMeter): InvalidElements => {
  const { transactions } = versions
  const { lists } = transactions.names
  const column = (): Int32Array => new Int32Array(lists.size).fill(NONE)
  const invalid = { garbage: column(), aborted: column(), repeated: column() }
  const seen = new Int32Array(transactions.owner.length).fill(NONE)
  meter.hold(seen.byteLength + lists.size * 12)
  for (let list = 0; list < lists.size; list++) scanList(versions, invalid, seen, list, versions.read[list]!, meter)
  return invalid
}

const scanList = (
  { transactions, writers, ambiguous, longest, item }: ListVersionOrders,
  invalid: InvalidElements,
  seen: Int32Array,
  list: number,
  length: number,
  meter: ResourceMeter,
): void => {
  const { names, outcome, owner, value } = transactions
  const { lists } = names
  const start = lists.start.items[list]!
  const key = lists.key.items[list]!
  const isLongestList = value[longest[key]!] === list
  const initial = initialElements(transactions, key)
  const garbageCodes = new Set<number>()
  const first = (column: Int32Array, index: number): void => {
    if (column[list] === NONE) column[list] = index
  }
  for (let index = 0; index < length; index++) {
    meter.step()
    const code = lists.items[start + index]!
    const append = writers.of(key, code)
    if (append === NONE) {
      if (initial[index] === code) continue
      first(invalid.garbage, index)
      if (garbageCodes.has(code)) first(invalid.repeated, index)
      garbageCodes.add(code)
      continue
    }
    if (ambiguous[append] === 1) continue
    if (outcome[owner[append]!] === FAIL) first(invalid.aborted, index)
    if (isLongestList ? item[append] !== start + index : seen[append] === list) first(invalid.repeated, index)
    seen[append] = list
  }
}
