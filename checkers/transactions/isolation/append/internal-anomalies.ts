/**
 * Finds anomalies within one transaction: a read that contradicts its earlier reads and appends (INT in Cerone, Bernardi and
 * Gotsman 2015), a read of an element that it appends only later, and appends that took effect out of order.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import type { Tally } from '../anomaly-tally.ts'
import { APPEND, READ, readCodes, SCALAR } from '../columns.ts'
import {
  describeRead,
  formatKey,
  formatList,
  formatRead,
  formatValue,
  indexesOf,
  operation,
} from '../describe.ts'
import { eachAppend, eachRead, isUnread, type Versions } from './versions.ts'

/** O(micro-operations), unless a transaction accesses one key many times. */
export const findInternal = (versions: Versions, tally: Tally): void => {
  const { transactions, previous } = versions
  eachRead(transactions, (read, reader) => {
    if (previous[read] === NONE) return
    const expected = expectation(versions, read)
    if (fits(versions, read, expected)) return
    tally.add('internal', () => ({
      summary: `${describeRead(transactions, read)} where ${wordsOf(versions, expected)}`,
      ops: indexesOf(transactions, [reader]),
    }))
  })
  eachAppend(transactions, (append, writer) => findReversed(versions, append, writer, tally))
  findFuture(versions, tally)
}

/** Finds reads of an element that the same transaction appends only later. Appends are not compared with each other. */
const findFuture = (versions: Versions, tally: Tally): void => {
  const { transactions, previous } = versions
  const { size, first, end, kind } = transactions
  // // By micro-operation of the current transaction: the previous read of the same key, if any.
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
      while (seen !== undefined && !contains(versions, seen, at)) seen = before.get(seen)
      if (seen !== undefined) tellFuture(versions, seen, at, tally)
    }
  }
}

const tellFuture = (
  { transactions }: Versions,
  read: number,
  append: number,
  tally: Tally,
): void => {
  const { owner, value } = transactions
  const one = owner[append]!
  tally.add('future-read', () => ({
    summary:
      `${describeRead(transactions, read)} before it appended ` +
      `${formatValue(transactions, value[append]!)} itself`,
    ops: indexesOf(transactions, [one]),
  }))
}

/** Reports two appends of one transaction if the list has them in reverse order, or has only the second. */
const findReversed = (versions: Versions, append: number, writer: number, tally: Tally): void => {
  const { transactions, previous, item } = versions
  if (item[append] === NONE || transactions.outcome[writer] === FAIL) return
  let first = previous[append]!
  while (first !== NONE && transactions.kind[first] === READ) first = previous[first]!
  if (first === NONE) return
  if (item[first] === NONE ? !isUnread(versions, first) : item[first]! < item[append]!) return
  const key = transactions.key[append]!
  const read = versions.longest[key]!
  const reader = transactions.owner[read]!
  const [one, other] = [first, append].map((at) =>
    formatValue(transactions, transactions.value[at]!),
  )
  tally.add('cyclic-versions', () => ({
    summary:
      `${operation(transactions, writer)} appended ${one} to ${formatKey(transactions, key)} before ${other}, ` +
      `and ${operation(transactions, reader)} read ${formatRead(transactions, read)}, without ${one} before ${other}`,
    ops: indexesOf(transactions, [writer, reader]),
  }))
}

/** What a read must return: the whole list if the transaction read the key before, otherwise only a suffix. */
interface Expectation {
  /** The previous read of the key, or NONE. */
  readonly read: number
  /** The elements that the transaction appended since that read, or since it began. */
  readonly appended: readonly number[]
}

const expectation = ({ transactions, previous }: Versions, read: number): Expectation => {
  const appended: number[] = []
  let before = previous[read]!
  for (; before !== NONE && transactions.kind[before] === APPEND; before = previous[before]!)
    appended.push(transactions.value[before]!)
  return { read: before, appended: appended.reverse() }
}

const fits = (
  versions: Versions,
  read: number,
  { read: before, appended }: Expectation,
): boolean => {
  const { value, length } = versions.transactions
  const found = readCodes(versions.transactions, read)
  const old = found.length - appended.length
  if (old < 0 || appended.some((code, place) => found[old + place] !== code)) return false
  if (before === NONE) return true
  const known = readCodes(versions.transactions, before)
  if (known.length !== old) return false
  if (length[before] !== SCALAR && value[before] === value[read]) return true
  return known.every((code, place) => found[place] === code)
}

const wordsOf = (versions: Versions, { read, appended }: Expectation): string => {
  const { transactions } = versions
  if (read === NONE)
    return `it had appended ${appended.map((code) => formatValue(transactions, code)).join(', ')} before`
  const expected = [...readCodes(versions.transactions, read), ...appended]
  return `its own operations before left ${formatList(transactions, expected)}`
}

/** Whether a read saw the value of an append of the same key. */
const contains = (versions: Versions, read: number, append: number): boolean => {
  const { transactions, longest, begin, item } = versions
  const { key, value, length } = transactions
  if (length[read] === SCALAR) return false
  const known = longest[key[read]!]!
  if (known !== NONE && value[known] === value[read] && item[append] !== NONE)
    return item[append]! < begin[key[read]!]! + length[read]!
  return readCodes(versions.transactions, read).includes(value[append]!)
}
