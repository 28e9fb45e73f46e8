/**
 * Finds anomalies within one transaction: a read that contradicts its earlier reads and appends (INT in Cerone,
 * Bernardi and Gotsman 2015), a read of an element that it appends only later, and appends that took effect out of
 * order.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import type { AnomalyTally } from '../anomaly-tally.ts'
import { APPEND, READ, readCodes, SCALAR } from '../columns.ts'
import {
  describeRead,
  formatKey,
  formatList,
  formatRead,
  formatValue,
  operation,
  toInvocationIndexes,
} from '../describe.ts'
import { forEachAppend, forEachRead, isUnread, type ListVersionOrders } from './versions.ts'

/**
 * Adds `internal`, `future-read` and `cyclic-versions` anomalies to the tally. O(micro-operations) , unless a
 * transaction accesses one key many times.
 */
export const findInternalAnomalies = (versions: ListVersionOrders, tally: AnomalyTally): void => {
  const { transactions, previous } = versions
  forEachRead(transactions, (read, reader) => {
    if (previous[read] === NONE) return
    const expected = computeExpectation(versions, read)
    if (meetsExpectation(versions, read, expected)) return
    tally.add('internal', () => ({
      summary: `${describeRead(transactions, read)} where ${describeExpectation(versions, expected)}`,
      ops: toInvocationIndexes(transactions, [reader]),
    }))
  })
  forEachAppend(transactions, (append, writer) => findReversedAppends(versions, append, writer, tally))
  findFutureReads(versions, tally)
}

/** Finds future reads: a transaction reads an element, and appends that element only afterwards. */
const findFutureReads = (versions: ListVersionOrders, tally: AnomalyTally): void => {
  const { transactions, previous } = versions
  const { size, first, end, kind } = transactions
  // Maps each micro-operation of the current transaction to the previous read of the same key, if there is one.
  const before = new Map<number, number>()
  for (let one = 0; one < size; one++) {
    if (before.size > 0) before.clear()
    for (let at = first[one]!; at < end[one]!; at++) {
      const last = previous[at]!
      if (last === NONE) continue
      const read = kind[last] === READ ? last : before.get(last)
      if (read === undefined) continue
      before.set(at, read)
      if (kind[at] !== APPEND) continue
      let seen: number | undefined = read
      while (seen !== undefined && !readSawAppend(versions, seen, at)) seen = before.get(seen)
      if (seen !== undefined) reportFutureRead(versions, seen, at, tally)
    }
  }
}

const reportFutureRead = (
  { transactions }: ListVersionOrders,
  read: number,
  append: number,
  tally: AnomalyTally,
): void => {
  const { owner, value } = transactions
  const one = owner[append]!
  tally.add('future-read', () => ({
    summary:
      `${describeRead(transactions, read)} before it appended ` + `${formatValue(transactions, value[append]!)} itself`,
    ops: toInvocationIndexes(transactions, [one]),
  }))
}

/**
 * Reports a transaction that appended a and then b to one key, if the longest read shows b before a, or b without a.
 */
const findReversedAppends = (
  versions: ListVersionOrders,
  append: number,
  writer: number,
  tally: AnomalyTally,
): void => {
  const { transactions, previous, item } = versions
  if (item[append] === NONE || transactions.outcome[writer] === FAIL) return
  let first = previous[append]!
  while (first !== NONE && transactions.kind[first] === READ) first = previous[first]!
  if (first === NONE) return
  if (item[first] === NONE ? !isUnread(versions, first) : item[first]! < item[append]!) return
  const key = transactions.key[append]!
  const read = versions.longest[key]!
  const reader = transactions.owner[read]!
  const [one, other] = [first, append].map((at) => formatValue(transactions, transactions.value[at]!))
  tally.add('cyclic-versions', () => ({
    summary:
      `${operation(transactions, writer)} appended ${one} to ${formatKey(transactions, key)} before ${other}, ` +
      `and ${operation(transactions, reader)} read ${formatRead(transactions, read)}, without ${one} before ${other}`,
    ops: toInvocationIndexes(transactions, [writer, reader]),
  }))
}

/**
 * What a read must return, given the earlier operations of its transaction: the previous read's list (if any), followed
 * by the transaction's appends since then.
 */
interface Expectation {
  /** The previous read of the key, or NONE. */
  readonly read: number
  /** The elements that the transaction appended since that read, or since it began. */
  readonly appended: readonly number[]
}

const computeExpectation = ({ transactions, previous }: ListVersionOrders, read: number): Expectation => {
  const appended: number[] = []
  let before = previous[read]!
  for (; before !== NONE && transactions.kind[before] === APPEND; before = previous[before]!)
    appended.push(transactions.value[before]!)
  return { read: before, appended: appended.reverse() }
}

const meetsExpectation = (
  versions: ListVersionOrders,
  read: number,
  { read: before, appended }: Expectation,
): boolean => {
  const { value, length } = versions.transactions
  const found = readCodes(versions.transactions, read)
  const old = found.length - appended.length
  if (old < 0 || appended.some((code, index) => found[old + index] !== code)) return false
  if (before === NONE) return true
  const known = readCodes(versions.transactions, before)
  if (known.length !== old) return false
  if (length[before] !== SCALAR && value[before] === value[read]) return true
  return known.every((code, index) => found[index] === code)
}

const describeExpectation = (versions: ListVersionOrders, { read, appended }: Expectation): string => {
  const { transactions } = versions
  if (read === NONE)
    return `it had appended ${appended.map((code) => formatValue(transactions, code)).join(', ')} before`
  const expected = [...readCodes(versions.transactions, read), ...appended]
  return `its own operations before left ${formatList(transactions, expected)}`
}

/** Whether a read saw the value of an append of the same key. */
const readSawAppend = (versions: ListVersionOrders, read: number, append: number): boolean => {
  const { transactions, longest, begin, item } = versions
  const { key, value, length } = transactions
  if (length[read] === SCALAR) return false
  const known = longest[key[read]!]!
  if (known !== NONE && value[known] === value[read] && item[append] !== NONE)
    return item[append]! < begin[key[read]!]! + length[read]!
  return readCodes(versions.transactions, read).includes(value[append]!)
}
