/**
 * Converts a register history to sessions: operations in program order, and the write that each read saw. Real time is
 * ignored.
 *
 * If several operations wrote the value that a read returned, the read is dropped. A violation among the remaining
 * operations is still a real violation; if there is none, the verdict is unknown. An indeterminate operation is included if
 * an operation that took effect observed its value (docs/concepts/algorithms.md explains why).
 */

import { INFO, INVOKE, NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import type { UnknownReason } from '../../shared/define-checker.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'
import { formatKeySuffix } from './describe-operation.ts'
import { groupIntoSessions, INITIAL, type SessionHistory } from './session-history.ts'

/** No operation installed the value. */
export const THIN_AIR = -3
/** More than one operation installed the value. */
const AMBIGUOUS = -4

/**
 * Each operation is its own transaction with at most one read, so `source` has one entry per operation (possibly THIN_AIR or
 * NONE).
 */
export interface Sessions extends SessionHistory {
  readonly registers: RegisterColumns
  /** The number of operations. */
  readonly size: number
  /** The number of each operation in `registers`. */
  readonly row: Int32Array
  /** Set if reads were dropped, which may hide violations; gives the reason. */
  readonly hidden: UnknownReason | undefined
}

/** Whether an operation installed a value. */
export const isWrite = ({ firstWrite }: SessionHistory, op: number): boolean =>
  firstWrite[op] !== firstWrite[op + 1]

/** O(n). */
export const sessionsOf = (registers: RegisterColumns): Sessions => {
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
 * Restricts the sessions to the operations in `some`, which must be ascending. Drops indeterminate operations that no
 * remaining read proves to have taken effect, and ignores reads whose source is gone. O(n)
 */
export const restrict = (sessions: Sessions, some: readonly number[]): Sessions => {
  const { registers, source, hidden } = sessions
  const kept = Int32Array.from(withoutUnseen(sessions, some))
  const rows = kept.map((op) => sessions.row[op]!)
  return sessionsWith(registers, rows, kept, source, hidden)
}

/** @param kept the old number of each operation @param sources by old numbers */
const sessionsWith = (
  registers: RegisterColumns,
  row: Int32Array,
  kept: Int32Array,
  sources: Int32Array,
  hidden: UnknownReason | undefined,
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
    ...groupIntoSessions(
      row.map((one) => process[one]!),
      happened,
    ),
  }
}

/** Whether the operation's outcome is unknown, so that only a read of its value shows that it took effect. */
export const isIndeterminate = ({ registers, row }: Sessions, op: number): boolean =>
  registers.end[row[op]!] === NEVER

const withoutUnseen = (sessions: Sessions, some: readonly number[]): readonly number[] => {
  const among = new Set(some)
  const happened = new Set<number>()
  for (const op of some) {
    if (isIndeterminate(sessions, op)) continue
    for (let at = op; among.has(at) && !happened.has(at); at = sessions.source[at]!)
      happened.add(at)
  }
  return happened.size === some.length ? some : some.filter((op) => happened.has(op))
}

/** By row: the row that wrote the observed value, or INITIAL, THIN_AIR, AMBIGUOUS or NONE. */
const sourcesOf = (registers: RegisterColumns): Int32Array => {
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
 * The versions written by indeterminate compare-and-sets from a value to itself. `RegisterColumns` omits these operations because
 * they change nothing in a total order, but under weak consistency they count as writes.
 */
const reinstalled = ({ history, versions }: RegisterColumns): number[] => {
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

/** Removes ambiguous reads from `sources`. Returns the reason why violations may be hidden, if there is one. */
const leaveOut = (
  registers: RegisterColumns,
  sources: Int32Array,
  happened: Uint8Array,
): UnknownReason | undefined => {
  let hidden: UnknownReason | undefined
  for (let row = 0; row < registers.size; row++) {
    if (sources[row] !== AMBIGUOUS) continue
    sources[row] = NONE
    if (happened[row] === 1)
      hidden ??= { code: 'duplicate-writes', reason: repeated(registers, registers.observed[row]!) }
  }
  return hidden ?? untold(registers)
}

const repeated = (registers: RegisterColumns, version: number): string => {
  const { versions } = registers
  const value = show(versions.value(version)) + formatKeySuffix(registers, versions.key(version))
  return version < versions.keys
    ? `the initial value ${value} was written as well: a read of it may have come from either`
    : `${value} was written more than once: a read of it may have come from any of them`
}

/** A failed compare-and-set that did not return what it saw may have seen one of many values. */
const untold = (registers: RegisterColumns): string | undefined => {
  for (const [row, version] of registers.differs) {
    const index = registers.history.columns.index[registers.start[row]!]!
    return (
      `operation ${index}, a failed compare-and-set from ${show(registers.versions.value(version))}` +
      `${formatKeySuffix(registers, registers.key[row]!)}, does not tell what it saw instead`
    )
  }
  return undefined
}

/** Marks the operations that took effect: the completed ones, and the indeterminate ones that a marked operation observed. */
const happenedOf = ({ size, end }: RegisterColumns, sources: Int32Array): Uint8Array => {
  const happened = new Uint8Array(size)
  for (let row = 0; row < size; row++) {
    if (end[row] === NEVER) continue
    happened[row] = 1
    for (let at = sources[row]!; at >= 0 && happened[at] === 0; at = sources[at]!) happened[at] = 1
  }
  return happened
}

/**
 * Adds to `ops` the reads that prove that its indeterminate operations took effect. The result is sorted and has no
 * duplicates.
 */
export const withWitnesses = (sessions: Sessions, ops: readonly number[]): number[] => {
  const all = new Set(ops)
  const isSeen = (op: number): boolean =>
    ops.some((other) => sessions.source[other] === op && !isIndeterminate(sessions, other))
  for (const op of ops)
    if (isIndeterminate(sessions, op) && !isSeen(op))
      for (const witness of witnesses(sessions, op)) all.add(witness)
  return [...all].sort((a, b) => a - b)
}

/** The chain of reads from an indeterminate operation to one that is known to have happened. O(n) */
const witnesses = (sessions: Sessions, op: number): number[] => {
  const { size, source } = sessions
  const from = new Map<number, number>()
  let frontier = [op]
  while (isIndeterminate(sessions, frontier[0]!)) {
    const seen = new Set(frontier)
    frontier = []
    for (let reader = 0; reader < size; reader++)
      if (seen.has(source[reader]!) && !from.has(reader)) {
        from.set(reader, source[reader]!)
        if (isIndeterminate(sessions, reader)) frontier.push(reader)
        else frontier.unshift(reader)
      }
  }
  const found: number[] = []
  for (let at = frontier[0]!; at !== op; at = from.get(at)!) found.push(at)
  return found
}
