/**
 * Groups the operations on one key into clusters. A cluster is a write together with the reads that returned its value
 * (Gibbons and Korach, 1997). A successful compare-and-set counts as a write, and the initial value as a write that
 * precedes all others. An indeterminate write counts only if its value was read.
 */
import { NONE } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'

export interface WriteClusters {
  readonly key: number
  /** The number of writes, including the initial value, which is write 0. */
  readonly writes: number
  /** For each write: the history position of its invocation, or -1 for the initial value. */
  readonly begun: Int32Array
  /**
   * For each write: the position of the first completion of the write or of any read of it. The write had taken effect
   * by then.
   */
  readonly done: Int32Array
  /** For each write: its operation number in `Registers`, or NONE for the initial value. */
  readonly op: Int32Array
  /**
   * The number of reads. For each read, the next three arrays hold the write that it saw, its invocation position, and
   * its operation number.
   */
  readonly reads: number
  readonly source: Int32Array
  readonly readInvoked: Int32Array
  readonly reader: Int32Array
}

export const createWriteClusters = (registers: RegisterColumns, producer: Int32Array): WriteClusters[] => {
  const byKey = new Map<number, number[]>()
  for (let op = 0; op < registers.size; op++) {
    appendTo(byKey, registers.key[op]!, op)
  }
  return [...byKey].map(([key, ops]) => createWriteCluster(registers, producer, key, ops))
}

/** Builds the clusters of one key from `ops`, which must be in invocation order. */
export const createWriteCluster = (
  registers: RegisterColumns,
  producer: Int32Array,
  key: number,
  ops: readonly number[],
): WriteClusters => {
  const { observed, end, start } = registers
  const readers = ops.filter((op) => !isWrite(registers, op) && observed[op] !== NONE)
  const seen = new Set(readers.map((op) => observed[op]!))
  const kept = ops.filter((op) => isWrite(registers, op) && (end[op] !== NEVER || seen.has(registers.installed[op]!)))
  const numberOf = new Map(kept.map((op, at) => [op, at + 1]))
  const op = Int32Array.from([NONE, ...kept])
  const done = Int32Array.from(op, (one) => (one === NONE ? -1 : end[one]!))
  const source = Int32Array.from(readers, (one) => numberOf.get(producer[observed[one]!]!) ?? 0)
  readers.forEach((one, at) => {
    const write = source[at]!
    done[write] = Math.min(done[write]!, end[one]!)
  })
  return {
    key,
    writes: op.length,
    op,
    done,
    reads: readers.length,
    source,
    begun: Int32Array.from(op, (one) => (one === NONE ? -1 : start[one]!)),
    readInvoked: Int32Array.from(readers, (one) => start[one]!),
    reader: Int32Array.from(readers),
  }
}

/** Whether the operation is a write, or a compare-and-set that changed the value. */
export const isWrite = ({ observed, installed }: RegisterColumns, op: number): boolean =>
  installed[op] !== NONE && installed[op] !== observed[op]
