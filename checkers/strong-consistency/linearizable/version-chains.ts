/**
 * Indexes the versions of registers whose written values are unique. For each version it records the writer, the
 * compare-and-set that replaced it, and its readers' earliest completion and latest invocation. An operation of unknown
 * outcome counts only if an operation that took effect saw its version.
 */
import type { Limits } from '../../core/checker.ts'
import { INVOKE, NONE } from '../../core/history/history.ts'
import { checkLimits } from '../../shared/limits.ts'
import { NEVER } from '../../shared/part.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'
import { binarySearch } from '../../shared/sorting.ts'

/** The numbers of operations on one key that contradict each other. */
export interface Contradiction {
  readonly key: number
  readonly ops: readonly number[]
}

/** Loops check the limits whenever these bits of their counter are zero. */
export const LIMIT_CHECK_MASK = 0xffff

/** Indexes who wrote, read and replaced each register value, for keys whose written values are unique. */
export class VersionChains {
  /** For each version (a key's value), the operation that installed it, or NONE. */
  readonly producer: Int32Array
  /** For each version, the compare-and-set that replaced it, or NONE. */
  readonly consumer: Int32Array
  /** For each version, the earliest completion (or NEVER) and the latest invocation (or NONE) among its readers. */
  readonly firstEnd: Int32Array
  readonly lastStart: Int32Array
  /** Maps each indeterminate operation that is known to have taken effect to an operation that observed its value. */
  readonly happened = new Map<number, number>()
  /** For each key, 1 if a value was installed twice or the initial value was written again. */
  readonly repeats: Uint8Array
  /** For each key, 1 as long as its values are unique and no contradiction has been found. */
  private readonly open: Uint8Array
  readonly contradictions = new Map<number, Contradiction>()

  /**
   * Builds the index, and records the contradictions that it finds on the way. O(operations).
   * @throws LimitExceededError
   */
  constructor(
    readonly registers: RegisterColumns,
    private readonly limits: Limits,
  ) {
    const { versions } = registers
    const column = (): Int32Array => new Int32Array(versions.size).fill(NONE)
    this.producer = column()
    this.consumer = column()
    this.firstEnd = column().fill(NEVER)
    this.lastStart = column()
    this.repeats = new Uint8Array(versions.keys)
    this.findProducers()
    this.open = this.repeats.map((repeats) => 1 - repeats)
    this.linkObservers()
  }

  get bytes(): number {
    const { size, versions } = this.registers
    return size * 16 + versions.bytes + this.producer.byteLength * 4 + this.happened.size * 48
  }

  /** Whether the values of a key do not repeat and no contradiction was found so far. */
  isOpen(key: number): boolean {
    return this.open[key] === 1
  }

  /** Whether an operation certainly took effect: it completed, or another operation observed its value. */
  counts(op: number): boolean {
    return this.registers.end[op] !== NEVER || this.happened.has(op)
  }

  /** The operation that installed a version and took effect, or NONE. */
  installer(version: number): number {
    const op = this.producer[version]!
    return op !== NONE && this.counts(op) ? op : NONE
  }

  /**
   * Records a contradiction, unless the key already has one or its values repeat.
   *
   * @param positions an invocation or completion of each operation involved; NONE stands for the initial value
   */
  contradict(key: number, positions: readonly number[]): void {
    if (!this.isOpen(key)) return
    this.open[key] = 0
    const ops = positions.filter((at) => at !== NONE).map((at) => this.operationAt(at))
    this.contradictions.set(key, { key, ops: [...new Set(ops)] })
  }

  operationAt(position: number): number {
    const { history, start } = this.registers
    const { type, partner } = history.columns
    const invocation = type[position] === INVOKE ? position : partner[position]!
    return binarySearch(0, start.length, (op) => start[op]! >= invocation)
  }

  poll(bytes = 0): void {
    checkLimits(this.limits, this.bytes + bytes)
  }

  private findProducers(): void {
    const { size, observed, installed, versions } = this.registers
    const { producer, repeats } = this
    for (let op = 0; op < size; op++) {
      if ((op & LIMIT_CHECK_MASK) === 0) this.poll()
      const version = installed[op]!
      // A compare-and-set of a value to itself is a read.
      if (version === NONE || version === observed[op]) continue
      if (version < versions.keys || producer[version] !== NONE) repeats[versions.key(version)] = 1
      producer[version] = op
    }
  }

  private linkObservers(): void {
    const { producer, firstEnd, lastStart } = this
    const { size, start, end, observed, installed } = this.registers
    for (let op = 0; op < size; op++) {
      if ((op & LIMIT_CHECK_MASK) === 0) this.poll()
      const version = observed[op]!
      if (version === NONE || end[op] === NEVER) continue
      const cause = producer[version]!
      if (cause === NONE || end[cause] === NEVER) this.markObservedWrites(op)
      if (installed[op] !== NONE && installed[op] !== version) {
        this.recordConsumer(op)
        continue
      }
      if (end[op]! < firstEnd[version]!) firstEnd[version] = end[op]!
      // Operations come in the order of their invocations.
      lastStart[version] = start[op]!
    }
  }

  /**
   * Marks the indeterminate write that `observer` saw as having taken effect. If that is a compare-and-set, repeats for
   * the value that it expected.
   */
  private markObservedWrites(observer: number): void {
    const { start, end, observed, versions } = this.registers
    for (let op = observer; observed[op] !== NONE;) {
      const version = observed[op]!
      const cause = this.producer[version]!
      if (cause === NONE && version >= versions.keys) this.contradict(versions.key(version), [start[op]!])
      if (cause === NONE || end[cause] !== NEVER || this.happened.has(cause)) return
      this.happened.set(cause, op)
      if (observed[cause] !== NONE) this.recordConsumer(cause)
      op = cause
    }
  }

  private recordConsumer(op: number): void {
    const { observed, start, versions } = this.registers
    const version = observed[op]!
    const previous = this.consumer[version]!
    if (previous !== NONE) this.contradict(versions.key(version), [start[previous]!, start[op]!])
    this.consumer[version] = op
  }
}
