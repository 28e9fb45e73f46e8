/**
 * Finds stale reads of registers, even when values repeat. This catches most violations without a search.
 *
 * A read of v is stale if another operation wrote or saw a different value, began after all candidate writes of v had
 * completed, and completed before the read began. One sweep over the events tracks the last write of each value and,
 * per key, the two most recently invoked completed operations that show different values. The check is sound but not
 * complete: the search decides the keys that have no stale read.
 *
 * Example: write 1, write 1, write 2 and a read of 1 run one after another. Write 2 lies between the last write of 1
 * and the read.
 *
 * Cost: O(events).
 */
import { NONE } from '../../core/history/history.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'
import { LIMIT_CHECK_MASK } from './version-chains.ts'

export interface StaleRead {
  /** The operation that saw an overwritten or never-written value. */
  readonly observer: number
  /** The operation that shows another value in between; NONE if the value had not been written. */
  readonly between: number
  /** The last write of the stale value, or NONE if it is the initial value. */
  readonly install: number
}

/** Returns the first stale read of each key in `wanted`. */
export const findStaleReads = (
  registers: RegisterColumns,
  wanted: ReadonlySet<number>,
  poll: () => void,
): ReadonlyMap<number, StaleRead> => {
  const finder = new StaleReadFinder(registers)
  const found = new Map<number, StaleRead>()
  const { key, start } = registers
  const opAt = getOperationsByPosition(registers, wanted)
  for (let position = 0; position < opAt.length; position++) {
    if ((position & LIMIT_CHECK_MASK) === 0) poll()
    const op = opAt[position]! - 1
    if (op < 0 || found.has(key[op]!)) continue
    if (start[op] === position) finder.begin(op)
    else {
      const staleRead = finder.finish(op)
      if (staleRead !== undefined) found.set(key[op]!, staleRead)
    }
  }
  return found
}

/** Maps each history position to 1 + the number of its operation, or to 0 if the operation's key is not in `wanted`. */
const getOperationsByPosition = (registers: RegisterColumns, wanted: ReadonlySet<number>): Int32Array => {
  const { history, size, key, start, end } = registers
  const all = wanted.size === registers.versions.keys
  const opAt = new Int32Array(history.length)
  for (let op = 0; op < size; op++) {
    if (!all && !wanted.has(key[op]!)) continue
    opAt[start[op]!] = op + 1
    if (end[op] !== NEVER) opAt[end[op]!] = op + 1
  }
  return opAt
}

class StaleReadFinder {
  /** For each version, the write that completes last among those invoked so far, or NONE. */
  private readonly lastInstall: Int32Array
  /** For each key, the most recently invoked operation that has completed. */
  private readonly latest: Int32Array
  /** For each key, the most recently invoked completed operation that shows a different value than `latest` does. */
  private readonly other: Int32Array
  /** For each operation, the entries of `latest` and `other` at the time of its invocation. */
  private readonly latestThen: Int32Array
  private readonly otherThen: Int32Array

  constructor(private readonly registers: RegisterColumns) {
    const { versions, size } = registers
    this.lastInstall = new Int32Array(versions.size).fill(NONE)
    this.latest = new Int32Array(versions.keys).fill(NONE)
    this.other = new Int32Array(versions.keys).fill(NONE)
    this.latestThen = new Int32Array(size)
    this.otherThen = new Int32Array(size)
  }

  begin(op: number): void {
    const { key, end, observed, installed } = this.registers
    const version = installed[op]!
    if (version !== NONE && version !== observed[op]) {
      const last = this.lastInstall[version]!
      if (last === NONE || end[op]! > end[last]!) this.lastInstall[version] = op
    }
    this.latestThen[op] = this.latest[key[op]!]!
    this.otherThen[op] = this.other[key[op]!]!
  }

  finish(op: number): StaleRead | undefined {
    const version = this.registers.observed[op]!
    const staleRead = version === NONE ? undefined : this.checkRead(op, version)
    this.recordCompletion(op)
    return staleRead
  }

  private checkRead(observer: number, version: number): StaleRead | undefined {
    const { start, end, versions } = this.registers
    const install = this.lastInstall[version]!
    if (install === NONE && version >= versions.keys) return { observer, between: NONE, install: NONE }
    const latest = this.latestThen[observer]!
    const between = latest !== NONE && this.versionAfter(latest) === version ? this.otherThen[observer]! : latest
    if (between === NONE) return undefined
    const isOverwritten = install === NONE || end[install]! < start[between]!
    return isOverwritten ? { observer, between, install } : undefined
  }

  private recordCompletion(op: number): void {
    const { key, start } = this.registers
    const value = this.versionAfter(op)
    if (value === NONE) return
    const one = key[op]!
    const latest = this.latest[one]!
    if (latest === NONE) this.latest[one] = op
    else if (start[op]! > start[latest]!) {
      if (this.versionAfter(latest) !== value) this.other[one] = latest
      this.latest[one] = op
    } else if (this.versionAfter(latest) !== value) {
      const other = this.other[one]!
      if (other === NONE || start[op]! > start[other]!) this.other[one] = op
    }
  }

  /** The version that the register held just after the operation, or NONE. */
  private versionAfter(op: number): number {
    const { observed, installed } = this.registers
    return installed[op] === NONE ? observed[op]! : installed[op]!
  }
}
