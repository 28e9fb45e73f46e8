/**
 * Finds list-append anomalies that need no cycle: aborted and intermediate reads (Adya's G1a and G1b), garbage reads,
 * duplicate elements and incompatible orders.
 */
import { FAIL, NONE } from '../../../core/history/history.ts'
import type { Meter } from '../../../shared/limits.ts'
import type { Tally } from '../anomaly-tally.ts'
import { initialElements, type Transactions } from '../columns.ts'
import {
  describeRead,
  formatKey,
  formatList,
  formatRead,
  formatValue,
  indexesOf,
  operation,
} from '../describe.ts'
import { eachRead, lastElement, type Versions } from './versions.ts'

/** O(micro-operations + elements) @throws OutOfLimits */
export const findWrongReads = (versions: Versions, tally: Tally, meter: Meter): void => {
  const marks = marksOf(versions, meter)
  const { transactions, common } = versions
  const { garbage, aborted, repeated } = marks
  const isMarked = Uint8Array.from(garbage, (place, spine) =>
    place === NONE && aborted[spine] === NONE && repeated[spine] === NONE ? 0 : 1,
  )
  /** Keys for which an incompatible order was already reported. */
  const told = new Set<number>()
  eachRead(transactions, (read, reader, length) => {
    meter.step()
    checkBeginning(transactions, read, length, tally)
    if (length === 0) return
    const spine = transactions.value[read]!
    if (isMarked[spine] === 1) findMarked(versions, marks, read, length, tally)
    if (length > common[spine]! && !told.has(transactions.key[read]!)) {
      told.add(transactions.key[read]!)
      tellIncompatible(versions, read, tally)
    }
    findIntermediate(versions, read, reader, length, tally)
  })
}

/** Reports a read that does not start with the list's initial elements. */
const checkBeginning = (
  transactions: Transactions,
  read: number,
  length: number,
  tally: Tally,
): void => {
  const { key, names, value, owner } = transactions
  const initial = initialElements(transactions, key[read]!)
  if (initial.length === 0) return
  const codes = length === 0 ? [] : names.lists.codes(value[read]!, length)
  if (initial.every((code, place) => codes[place] === code)) return
  tally.add('garbage-read', () => ({
    summary: `${describeRead(transactions, read)}, although the list began with ${formatList(transactions, initial)}`,
    ops: indexesOf(transactions, [owner[read]!]),
  }))
}

/** Reports the aborted, garbage and duplicate elements of a read. */
const findMarked = (
  { transactions, writers }: Versions,
  marks: Marks,
  read: number,
  length: number,
  tally: Tally,
): void => {
  const { key, owner, value, names } = transactions
  const tell = (
    column: Int32Array,
    type: string,
    why: (element: string, writer: string) => string,
  ): void => {
    const place = column[value[read]!]!
    if (place === NONE || place >= length) return
    tally.add(type, () => {
      const code = names.lists.codes(value[read]!, place + 1)[place]!
      const append = writers.of(key[read]!, code)
      const writer = append === NONE ? [] : [owner[append]!]
      const name = writer.map((one) => operation(transactions, one)).join()
      return {
        summary: `${describeRead(transactions, read)}${why(formatValue(transactions, code), name)}`,
        ops: indexesOf(transactions, [owner[read]!, ...writer]),
      }
    })
  }
  tell(
    marks.aborted,
    'G1a',
    (element, writer) => `, although ${writer}, which appended ${element}, failed`,
  )
  tell(marks.garbage, 'garbage-read', (element) => `, although nobody appended ${element}`)
  tell(marks.repeated, 'duplicate-elements', (element) => `: ${element} stands there twice`)
}

const tellIncompatible = (
  { transactions, longest }: Versions,
  read: number,
  tally: Tally,
): void => {
  const { key, owner } = transactions
  const other = longest[key[read]!]!
  tally.add('incompatible-order', () => ({
    summary:
      `${describeRead(transactions, read)}, and ${operation(transactions, owner[other]!)} read ${formatRead(transactions, other)}: ` +
      'neither is the beginning of the other, so they cannot come from one list',
    ops: indexesOf(transactions, [owner[read]!, owner[other]!]),
  }))
}

const findIntermediate = (
  versions: Versions,
  read: number,
  reader: number,
  length: number,
  tally: Tally,
): void => {
  const { transactions, writers, intermediate, following, item, begin, longest } = versions
  const { key, owner, outcome, value } = transactions
  const place = key[read]!
  const at = begin[place]! + length - 1
  const isOwn = value[read] === value[longest[place]!] && item[following[at]!] === at
  const append = isOwn ? following[at]! : writers.of(place, lastElement(transactions, read, length))
  if (append === NONE || intermediate[append] === 0 || owner[append] === reader) return
  const writer = owner[append]!
  if (outcome[writer] === FAIL || versions.ambiguous[append] === 1) return
  tally.add('G1b', () => ({
    summary:
      `${describeRead(transactions, read)}, an intermediate state of ${operation(transactions, writer)}, ` +
      `which appended more to ${formatKey(transactions, place)} after ` +
      formatValue(transactions, value[append]!),
    ops: indexesOf(transactions, [reader, writer]),
  }))
}

/**
 * By spine: the index of the first invalid element of each kind, or NONE. All reads of a spine are prefixes of it, so each
 * spine is scanned only once.
 */
interface Marks {
  /** No transaction appended the element. */
  readonly garbage: Int32Array
  /** A failed transaction appended the element. */
  readonly aborted: Int32Array
  /** The element occurs a second time, although it was appended once. */
  readonly repeated: Int32Array
}

/** O(micro-operations + elements) @throws OutOfLimits */
const marksOf = (versions: Versions, meter: Meter): Marks => {
  const { transactions } = versions
  const { lists } = transactions.names
  const column = (): Int32Array => new Int32Array(lists.size).fill(NONE)
  const marks = { garbage: column(), aborted: column(), repeated: column() }
  const seen = new Int32Array(transactions.owner.length).fill(NONE)
  meter.hold(seen.byteLength + lists.size * 12)
  for (let spine = 0; spine < lists.size; spine++)
    mark(versions, marks, seen, spine, versions.read[spine]!, meter)
  return marks
}

const mark = (
  { transactions, writers, ambiguous, longest, item }: Versions,
  marks: Marks,
  seen: Int32Array,
  spine: number,
  length: number,
  meter: Meter,
): void => {
  const { names, outcome, owner, value } = transactions
  const { lists } = names
  const start = lists.start.items[spine]!
  const key = lists.key.items[spine]!
  const own = value[longest[key]!] === spine
  const initial = initialElements(transactions, key)
  const strangers = new Set<number>()
  const first = (column: Int32Array, place: number): void => {
    if (column[spine] === NONE) column[spine] = place
  }
  for (let place = 0; place < length; place++) {
    meter.step()
    const code = lists.items[start + place]!
    const append = writers.of(key, code)
    if (append === NONE) {
      if (initial[place] === code) continue
      first(marks.garbage, place)
      if (strangers.has(code)) first(marks.repeated, place)
      strangers.add(code)
      continue
    }
    if (ambiguous[append] === 1) continue
    if (outcome[owner[append]!] === FAIL) first(marks.aborted, place)
    if (own ? item[append] !== start + place : seen[append] === spine) first(marks.repeated, place)
    seen[append] = spine
  }
}
