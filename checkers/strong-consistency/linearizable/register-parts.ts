/**
 * Converts the columns of a register history into search problems, one per key. Identical operations are parsed only
 * once.
 */
import { NONE } from '../../core/history/history.ts'
import { internKey } from '../../core/maps.ts'
import type { Model, Part } from '../../core/model.ts'
import { NEVER, type OperationClasses, readOperation } from '../../shared/part.ts'
import { getKeyName, type RegisterColumns } from '../../shared/registers/registers.ts'
import { bucketSort } from '../../shared/sorting.ts'
import type { SubhistoryWithOperationClasses } from './problem.ts'

/**
 * The operation numbers of one key. `returns` lists the completed operations, as indices into `ops`, in completion
 * order.
 */
export interface KeyOperations {
  readonly key: number
  readonly ops: Int32Array
  readonly returns: Int32Array
}

/** Collects the operations of each key in `wanted`. O(events). */
export const groupByKey = (registers: RegisterColumns, wanted: ReadonlySet<number>): KeyOperations[] => {
  const { history, key, end, versions } = registers
  const { offset, items } = bucketSort(key, versions.keys)
  // These map the position of a completion to its operation's key, and to its index among that key's operations.
  const keyAt = new Int32Array(history.length).fill(NONE)
  const numberAt = new Int32Array(history.length)
  items.forEach((op, at) => {
    if (end[op] === NEVER) return
    keyAt[end[op]!] = key[op]!
    numberAt[end[op]!] = at - offset[key[op]!]!
  })
  const ends = bucketSort(keyAt, versions.keys)
  return [...wanted].map((one) => ({
    key: one,
    ops: items.subarray(offset[one]!, offset[one + 1]!),
    returns: ends.items.subarray(ends.offset[one]!, ends.offset[one + 1]!).map((position) => numberAt[position]!),
  }))
}

export const buildKeyPart = <S, O>(
  registers: RegisterColumns,
  model: Model<S, O>,
  { key, ops, returns }: KeyOperations,
): SubhistoryWithOperationClasses<O> => {
  const { start, end } = registers
  const all = classifyVersions(registers, model, ops)
  const part: Part<O> = {
    key: getKeyName(registers, key),
    ops: Array.from(all.of, (cls) => all.ops[cls]!),
    start: ops.map((op) => start[op]!),
    end: ops.map((op) => end[op]!),
    returns,
  }
  return { part, classes: all }
}

const classifyVersions = <S, O>(
  { history, start, observed, installed, differs, versions }: RegisterColumns,
  model: Model<S, O>,
  numbers: Int32Array,
): OperationClasses<O> => {
  const of = new Int32Array(numbers.length)
  const ops: O[] = []
  const ids = new Map<number, number>()
  const width = versions.size + 1
  numbers.forEach((op, number) => {
    const other = differs.get(op)
    const id = other === undefined ? (observed[op]! + 1) * width + installed[op]! + 1 : -1 - other
    const cls = internKey(ids, id)
    if (cls === ops.length) ops.push(readOperation(history, model, start[op]!)!)
    of[number] = cls
  })
  const pure = Uint8Array.from(ops, (op) => (model.pure(op) ? 1 : 0))
  return { of, ops, pure, overwriting: undefined }
}
