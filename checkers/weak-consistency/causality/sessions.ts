/**
 * A history of registers as sessions: operations in program order, and the write that each read saw. Real time
 * plays no part.
 *
 * If several operations installed the value that an operation observed, the observation is left out. A violation
 * without it is one with it, and without a violation the verdict is unknown. An operation of unknown outcome
 * counts if an operation that happened observed its value (docs/algorithms.md explains why).
 */

import { INFO, INVOKE, NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import type { Doubt } from '../../shared/define-checker.ts'
import { NEVER } from '../../shared/part.ts'
import type { Registers } from '../../shared/registers/registers.ts'
import { placeOfKey } from './describe-operation.ts'
import { INITIAL, type SessionHistory, sessionsBy } from './session-history.ts'

/** No operation installed the value. */
export const THIN_AIR = -3
/** More than one operation installed the value. */
const AMBIGUOUS = -4

/** Each operation is a transaction of its own, with one read at most: `source` has one entry an operation, which may be THIN_AIR or NONE. */
export interface Sessions extends SessionHistory {
  readonly registers: Registers
  /** How many operations there are. */
  readonly size: number
  /** The number of each operation in `registers`. */
  readonly row: Int32Array
  /** Why there may be violations that these sessions do not show, or undefined. */
  readonly hidden: Doubt | undefined
}

/** Whether an operation installed a value. */
export const isWrite = ({ firstWrite }: SessionHistory, op: number): boolean =>
  firstWrite[op] !== firstWrite[op + 1]

/** O(n). */
export const sessionsOf = (registers: Registers): Sessions => {
  const sources = sourcesOf(registers)
  const happened = happenedOf(registers, sources)
  const hidden = leaveOut(registers, sources, happened)
  const rows = new Int32Array(registers.size)
  let size = 0
  for (let row = 0; row < registers.size; row++)
    if (happened[row] === 1 && (registers.installed[row] !== NONE || sources[row] !== NONE))
      rows[size++] = row
  const kept = rows.subarray(0, size)
  return sessionsWith(registers, kept, kept, sources, hidden)
}

/**
 * The sessions with some of their operations alone, less the indeterminate ones that did not have to
 * happen then. An observation whose source is not among them is left out. `some` is ascending. O(n)
 */
export const restrict = (sessions: Sessions, some: readonly number[]): Sessions => {
  const { registers, source, hidden } = sessions
  const kept = Int32Array.from(withoutUnseen(sessions, some))
  const rows = kept.map((op) => sessions.row[op]!)
  return sessionsWith(registers, rows, kept, source, hidden)
}

/** @param kept the old number of each operation @param sources by old numbers */
const sessionsWith = (
  registers: Registers,
  row: Int32Array,
  kept: Int32Array,
  sources: Int32Array,
  hidden: Doubt | undefined,
): Sessions => {
  const { versions, installed, key, process } = registers
  const size = row.length
  const number = new Int32Array(sources.length).fill(NONE)
  const numbers = new Int32Array(size + 1)
  const write = new Int32Array(size)
  const firstWrite = new Int32Array(size + 1)
  let writes = 0
  for (let op = 0; op < size; op++) {
    number[kept[op]!] = op
    numbers[op] = op
    if (installed[row[op]!] !== NONE) write[writes++] = op
    firstWrite[op + 1] = writes
  }
  numbers[size] = size
  const read = numbers.subarray(0, size)
  const happened = new Uint8Array(size).fill(1)
  const keys = row.map((one) => key[one]!)
  return {
    registers,
    size,
    row,
    hidden,
    happened,
    read,
    firstRead: numbers,
    transactions: { size, keys: versions.keys, key: keys, owner: read },
    source: kept.map((old) => (sources[old]! < 0 ? sources[old]! : number[sources[old]!]!)),
    firstWrite,
    write: write.subarray(0, writes),
    ...sessionsBy(
      row.map((one) => process[one]!),
      happened,
    ),
  }
}

/** Whether only reads of its value show that the operation happened. */
export const indeterminate = ({ registers, row }: Sessions, op: number): boolean =>
  registers.end[row[op]!] === NEVER

const withoutUnseen = (sessions: Sessions, some: readonly number[]): readonly number[] => {
  const among = new Set(some)
  const happened = new Set<number>()
  for (const op of some) {
    if (indeterminate(sessions, op)) continue
    for (let at = op; among.has(at) && !happened.has(at); at = sessions.source[at]!)
      happened.add(at)
  }
  return happened.size === some.length ? some : some.filter((op) => happened.has(op))
}

/** The source of each observation as a row, or AMBIGUOUS. */
const sourcesOf = (registers: Registers): Int32Array => {
  const { observed, installed, versions, size } = registers
  const uncounted = reinstalled(registers)
  /** The first two writers of each version, and whether there are more; the initial state counts as one. */
  const writer = new Int32Array(versions.size).fill(NONE)
  const second = new Int32Array(versions.size).fill(NONE)
  const more = new Uint8Array(versions.size)
  writer.fill(INITIAL, 0, versions.keys)
  for (let row = 0; row < size; row++) {
    const version = installed[row]!
    if (version === NONE) continue
    if (writer[version] === NONE) writer[version] = row
    else if (second[version] === NONE) second[version] = row
    else more[version] = 1
  }
  for (const version of uncounted) more[version] = 1
  const sources = new Int32Array(size).fill(NONE)
  for (let row = 0; row < size; row++) {
    const version = observed[row]!
    if (version === NONE) continue
    const one = writer[version]!
    const other = second[version]!
    if (more[version] === 1) sources[row] = AMBIGUOUS
    else if (one === NONE || (one === row && other === NONE)) sources[row] = THIN_AIR
    else if (other === NONE || other === row) sources[row] = one
    else sources[row] = one === row ? other : AMBIGUOUS
  }
  return sources
}

/**
 * The versions of indeterminate compare-and-sets from a value to itself. They are not among the operations
 * of registers, which they do not change in any order of all operations; but here they would be writes.
 */
const reinstalled = ({ history, versions }: Registers): number[] => {
  const { columns, fs, keys, length } = history
  const found: number[] = []
  const cas = fs.indexOf('cas')
  if (cas < 0) return found
  for (let position = 0; position < length; position++) {
    if (columns.f[position] !== cas || columns.type[position] !== INVOKE) continue
    const partner = columns.partner[position]!
    if (partner !== NONE && columns.type[partner] !== INFO) continue
    const key = columns.key[position] === NONE ? keys.length : columns.key[position]!
    const [from, to] = columns.value.at(position) as readonly unknown[]
    const version = versions.of(key, from)
    if (version === versions.of(key, to)) found.push(version)
  }
  return found
}

/** Why an observation is left out, for the first one that is; takes them out of `sources`. */
const leaveOut = (
  registers: Registers,
  sources: Int32Array,
  happened: Uint8Array,
): Doubt | undefined => {
  let hidden: Doubt | undefined
  for (let row = 0; row < registers.size; row++) {
    if (sources[row] !== AMBIGUOUS) continue
    sources[row] = NONE
    if (happened[row] === 1)
      hidden ??= { code: 'duplicate-writes', reason: repeated(registers, registers.observed[row]!) }
  }
  return hidden ?? untold(registers)
}

const repeated = (registers: Registers, version: number): string => {
  const { versions } = registers
  const value = show(versions.value(version)) + placeOfKey(registers, versions.key(version))
  return version < versions.keys
    ? `the initial value ${value} was written as well: a read of it may have come from either`
    : `${value} was written more than once: a read of it may have come from any of them`
}

/** A failed compare-and-set that did not return what it saw may have seen one of many values. */
const untold = (registers: Registers): string | undefined => {
  for (const [row, version] of registers.differs) {
    const index = registers.history.columns.index[registers.start[row]!]!
    return (
      `operation ${index}, a failed compare-and-set from ${show(registers.versions.value(version))}` +
      `${placeOfKey(registers, registers.key[row]!)}, does not tell what it saw instead`
    )
  }
  return undefined
}

/** Operations with an end, and indeterminate ones whose value was observed by one that happened. */
const happenedOf = ({ size, end }: Registers, sources: Int32Array): Uint8Array => {
  const happened = new Uint8Array(size)
  for (let row = 0; row < size; row++) {
    if (end[row] === NEVER) continue
    happened[row] = 1
    for (let at = sources[row]!; at >= 0 && happened[at] === 0; at = sources[at]!) happened[at] = 1
  }
  return happened
}

/** Some operations and the reads that show that the indeterminate ones happened, each once, ascending. O(n) */
export const withWitnesses = (sessions: Sessions, ops: readonly number[]): number[] => {
  const all = new Set(ops)
  const isSeen = (op: number): boolean =>
    ops.some((other) => sessions.source[other] === op && !indeterminate(sessions, other))
  for (const op of ops)
    if (indeterminate(sessions, op) && !isSeen(op))
      for (const witness of witnesses(sessions, op)) all.add(witness)
  return [...all].sort((a, b) => a - b)
}

/** The chain of reads from an indeterminate operation to one that is known to have happened. O(n) */
const witnesses = (sessions: Sessions, op: number): number[] => {
  const { size, source } = sessions
  const from = new Map<number, number>()
  let frontier = [op]
  while (indeterminate(sessions, frontier[0]!)) {
    const seen = new Set(frontier)
    frontier = []
    for (let reader = 0; reader < size; reader++)
      if (seen.has(source[reader]!) && !from.has(reader)) {
        from.set(reader, source[reader]!)
        if (indeterminate(sessions, reader)) frontier.push(reader)
        else frontier.unshift(reader)
      }
  }
  const found: number[] = []
  for (let at = frontier[0]!; at !== op; at = from.get(at)!) found.push(at)
  return found
}
