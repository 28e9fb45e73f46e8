/**
 * Converts a register history to sessions: operations in program order, and the write that each read saw. Real time is
 * ignored.
 *
 * If several operations wrote the value that a read returned, the read is dropped. A violation among the remaining
 * operations is still a real violation; if there is none, the verdict is unknown. An indeterminate operation is
 * included if an operation that took effect observed its value (docs/concepts/algorithms.md explains why).
 */

import { INFO, INVOKE, NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import type { UnknownReason } from '../../shared/define-checker.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'
import { formatKeySuffix } from './describe-operation.ts'
import { groupIntoSessions, INITIAL, type SessionHistory } from './session-history.ts'

/** The `source` of a read whose value no operation wrote. */
export const THIN_AIR = -3
/** The `source` of a read whose value several operations wrote. */
const AMBIGUOUS = -4

/**
 * A register history in the form that the causal checkers take. Each operation counts as a transaction with at most one
 * read, so `source` has one entry per operation.
 */
export interface RegisterSessions extends SessionHistory {
  readonly registers: RegisterColumns
  /** The number of operations. */
  readonly size: number
  /** For each operation: its number in `registers`. */
  readonly row: Int32Array
  /**
   * Set if some reads could not be used, e.g. because their value was written twice. A history without violations is
   * then unknown, for this reason.
   */
  readonly hidden: UnknownReason | undefined
}

/** Whether an operation installed a value. */
export const isWrite = ({ firstWrite }: SessionHistory, op: number): boolean => firstWrite[op] !== firstWrite[op + 1]

/** Groups the operations of a register history into sessions, and finds the write that each read saw. O(n) */
export const buildRegisterSessions = (registers: RegisterColumns): RegisterSessions => {
  const sources = findSources(registers)
  const happened = markEffective(registers, sources)
  const hidden = dropAmbiguousReads(registers, sources, happened)
  const rows = new Int32Array(registers.size)
  let size = 0
  for (let row = 0; row < registers.size; row++)
    if (happened[row] === 1 && (registers.installed[row] !== NONE || sources[row] !== NONE)) rows[size++] = row
  const kept = rows.subarray(0, size)
  return buildSessions(registers, kept, kept, sources, hidden)
}

/**
 * Keeps only the operations in `some`, which must be sorted. An indeterminate operation is dropped unless a remaining
 * read saw it. A read whose write is gone no longer counts as a read. O(n)
 */
export const restrictSessions = (sessions: RegisterSessions, some: readonly number[]): RegisterSessions => {
  const { registers, source, hidden } = sessions
  const kept = Int32Array.from(dropUnobservedIndeterminate(sessions, some))
  const rows = kept.map((op) => sessions.row[op]!)
  return buildSessions(registers, rows, kept, source, hidden)
}

/**
 * Builds `RegisterSessions` from a subset of operations, renumbered from 0.
 * @param kept the old number of each operation
 * @param sources the source of each read, in the old numbering
 */
const buildSessions = (
  registers: RegisterColumns,
  row: Int32Array,
  kept: Int32Array,
  sources: Int32Array,
  hidden: UnknownReason | undefined,
): RegisterSessions => {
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
export const isIndeterminate = ({ registers, row }: RegisterSessions, op: number): boolean =>
  registers.end[row[op]!] === NEVER

const dropUnobservedIndeterminate = (sessions: RegisterSessions, some: readonly number[]): readonly number[] => {
  const among = new Set(some)
  const happened = new Set<number>()
  for (const op of some) {
    if (isIndeterminate(sessions, op)) continue
    for (let at = op; among.has(at) && !happened.has(at); at = sessions.source[at]!) happened.add(at)
  }
  return happened.size === some.length ? some : some.filter((op) => happened.has(op))
}

/**
 * For each operation: the operation that wrote the value that it read, or INITIAL, THIN_AIR or AMBIGUOUS. NONE if it
 * read nothing.
 */
const findSources = (registers: RegisterColumns): Int32Array => {
  const { observed, installed, versions, size } = registers
  const uncounted = findRewrittenVersions(registers)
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
 * Finds the values that an indeterminate cas(v, v) may have written again. `RegisterColumns` omits such operations,
 * because they change nothing in a total order. Under weak consistency they count as a second write of v.
 */
const findRewrittenVersions = ({ history, versions }: RegisterColumns): number[] => {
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

/**
 * Removes reads with several possible writers from `sources`. If the check is incomplete as a result, returns the
 * reason for an unknown verdict.
 */
const dropAmbiguousReads = (
  registers: RegisterColumns,
  sources: Int32Array,
  happened: Uint8Array,
): UnknownReason | undefined => {
  let hidden: UnknownReason | undefined
  for (let row = 0; row < registers.size; row++) {
    if (sources[row] !== AMBIGUOUS) continue
    sources[row] = NONE
    if (happened[row] === 1)
      hidden ??= {
        code: 'duplicate-writes',
        reason: describeRepeatedWrite(registers, registers.observed[row]!),
      }
  }
  return hidden ?? describeUninformativeCas(registers)
}

const describeRepeatedWrite = (registers: RegisterColumns, version: number): string => {
  const { versions } = registers
  const value = show(versions.value(version)) + formatKeySuffix(registers, versions.key(version))
  return version < versions.keys
    ? `the initial value ${value} was written as well: a read of it may have come from either`
    : `${value} was written more than once: a read of it may have come from any of them`
}

/**
 * Returns a reason for an unknown verdict if a failed compare-and-set did not report the value that it saw. Such a read
 * cannot be checked.
 */
const describeUninformativeCas = (registers: RegisterColumns): string | undefined => {
  for (const [row, version] of registers.differs) {
    const index = registers.history.columns.index[registers.start[row]!]!
    return (
      `operation ${index}, a failed compare-and-set from ${show(registers.versions.value(version))}` +
      `${formatKeySuffix(registers, registers.key[row]!)}, does not tell what it saw instead`
    )
  }
  return undefined
}

/**
 * Marks the operations that took effect. Those are the completed operations, plus each indeterminate one whose value a
 * marked operation read.
 */
const markEffective = ({ size, end }: RegisterColumns, sources: Int32Array): Uint8Array => {
  const happened = new Uint8Array(size)
  for (let row = 0; row < size; row++) {
    if (end[row] === NEVER) continue
    happened[row] = 1
    for (let at = sources[row]!; at >= 0 && happened[at] === 0; at = sources[at]!) happened[at] = 1
  }
  return happened
}

/**
 * Extends `ops` with reads that prove that its indeterminate operations took effect. The result is sorted and has no
 * duplicates.
 */
export const withWitnessReads = (sessions: RegisterSessions, ops: readonly number[]): number[] => {
  const all = new Set(ops)
  const isSeen = (op: number): boolean =>
    ops.some((other) => sessions.source[other] === op && !isIndeterminate(sessions, other))
  for (const op of ops)
    if (isIndeterminate(sessions, op) && !isSeen(op))
      for (const witness of findWitnessChain(sessions, op)) all.add(witness)
  return [...all].sort((a, b) => a - b)
}

/**
 * Finds a chain of reads that proves that an indeterminate operation took effect. The chain ends at an operation with a
 * known outcome. O(n)
 */
const findWitnessChain = (sessions: RegisterSessions, op: number): number[] => {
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
