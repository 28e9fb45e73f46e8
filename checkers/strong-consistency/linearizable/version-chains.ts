/**
 * Indexes the versions of registers whose written values are unique. For each version it records the writer, the
 * compare-and-set that replaced it, and its readers' earliest completion and latest invocation. An operation of unknown
 * outcome counts only if an operation that took effect saw its version.
 */
import type { Limits } from '../../core/checker.ts'
import { INVOKE, NONE } from '../../core/history/history.ts'
import { checkLimits } from '../../shared/limits.ts'
import { NEVER } from '../../shared/part.ts'
import type { Registers } from '../../shared/registers/registers.ts'
import { binarySearch } from '../../shared/sorting.ts'

/** The numbers of operations on one key that contradict each other. */
export interface Contradiction {
  readonly key: number
  readonly ops: readonly number[]
}

/** Loops check the limits whenever these bits of their counter are zero. */
export const POLL_MASK = 0xffff

export class VersionChains {
  /** By version: the operation that installed it, or NONE. */
  readonly producer: Int32Array
  /** By version: the compare-and-set that replaced it, or NONE. */
  readonly consumer: Int32Array
  /** By version: its readers' earliest completion (or NEVER) and latest invocation (or NONE). */
  readonly firstEnd: Int32Array
  readonly lastStart: Int32Array
  /** Indeterminate operations that took effect, each with an operation that saw its version. */
  readonly happened = new Map<number, number>()
  /** By key: 1 if a value was installed twice, or the initial value was written. */
  readonly repeats: Uint8Array
  /** By key: 1 while its values do not repeat and no contradiction was found. */
  private readonly open: Uint8Array
  readonly contradictions = new Map<number, Contradiction>()

  /** O(operations). @throws OutOfLimits */
  constructor(
    readonly registers: Registers,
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
    this.link()
  }

  get bytes(): number {
    const { size, versions } = this.registers
    return size * 16 + versions.bytes + this.producer.byteLength * 4 + this.happened.size * 48
  }

  /** Whether the values of a key do not repeat and no contradiction was found so far. */
  isOpen(key: number): boolean {
    return this.open[key] === 1
  }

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
      if ((op & POLL_MASK) === 0) this.poll()
      const version = installed[op]!
      // A compare-and-set of a value to itself is a read.
      if (version === NONE || version === observed[op]) continue
      if (version < versions.keys || producer[version] !== NONE) repeats[versions.key(version)] = 1
      producer[version] = op
    }
  }

  private link(): void {
    const { producer, firstEnd, lastStart } = this
    const { size, start, end, observed, installed } = this.registers
    for (let op = 0; op < size; op++) {
      if ((op & POLL_MASK) === 0) this.poll()
      const version = observed[op]!
      if (version === NONE || end[op] === NEVER) continue
      const cause = producer[version]!
      if (cause === NONE || end[cause] === NEVER) this.follow(op)
      if (installed[op] !== NONE && installed[op] !== version) {
        this.take(op)
        continue
      }
      if (end[op]! < firstEnd[version]!) firstEnd[version] = end[op]!
      // Operations come in the order of their invocations.
      lastStart[version] = start[op]!
    }
  }

  /** Marks the indeterminate write that `seer` observed as having happened, and follows indeterminate compare-and-sets back. */
  private follow(seer: number): void {
    const { start, end, observed, versions } = this.registers
    for (let op = seer; observed[op] !== NONE; ) {
      const version = observed[op]!
      const cause = this.producer[version]!
      if (cause === NONE && version >= versions.keys)
        this.contradict(versions.key(version), [start[op]!])
      if (cause === NONE || end[cause] !== NEVER || this.happened.has(cause)) return
      this.happened.set(cause, op)
      if (observed[cause] !== NONE) this.take(cause)
      op = cause
    }
  }

  private take(op: number): void {
    const { observed, start, versions } = this.registers
    const version = observed[op]!
    const taker = this.consumer[version]!
    if (taker !== NONE) this.contradict(versions.key(version), [start[taker]!, start[op]!])
    this.consumer[version] = op
  }
}
