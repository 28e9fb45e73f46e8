/**
 * A pool of vector clocks. A transaction's clock holds, for each session, the last transaction of that session in its
 * causal past. Clocks are freed once all successors have used them, so a million transactions need only a few thousand
 * at a time.
 */

import { growArray, NONE } from '../../core/history/typed-arrays.ts'
import type { ResourceMeter } from '../../shared/limits.ts'

export class VectorClocks {
  /**
   * All clocks, concatenated. A clock has one entry per session: the index of the last transaction seen from that
   * session, or NONE.
   */
  items: Int32Array
  private readonly row: Int32Array
  private readonly free: number[] = []
  private rows = 0

  constructor(
    size: number,
    readonly sessions: number,
    private readonly meter: ResourceMeter,
  ) {
    this.row = new Int32Array(size).fill(NONE)
    this.items = new Int32Array(sessions * 16)
    meter.hold(this.items.byteLength + this.row.byteLength)
  }

  /** The start of a transaction's clock in `items`. */
  at(one: number): number {
    return this.row[one]! * this.sessions
  }

  /** Allocates an empty clock for a transaction. @throws LimitExceededError */
  create(one: number): void {
    this.row[one] = this.free.pop() ?? this.allocateRow()
    const at = this.at(one)
    this.items.fill(NONE, at, at + this.sessions)
  }

  /** Gives transaction `to` a copy of the clock of `from`. @throws LimitExceededError */
  copy(from: number, to: number): void {
    this.row[to] = this.free.pop() ?? this.allocateRow()
    const { items, sessions } = this
    const [source, target] = [this.at(from), this.at(to)]
    // Faster than `copyWithin` for the usual number of sessions.
    for (let other = 0; other < sessions; other++) items[target + other] = items[source + other]!
  }

  /** Transfers the clock of `from` to `to` without copying. `from` must not use it again. */
  move(from: number, to: number): void {
    this.row[to] = this.row[from]!
  }

  release(one: number): void {
    this.free.push(this.row[one]!)
  }

  private allocateRow(): number {
    if ((this.rows + 1) * this.sessions > this.items.length) {
      this.meter.hold(this.items.byteLength)
      this.items = growArray(this.items, Int32Array)
    }
    return this.rows++
  }
}
