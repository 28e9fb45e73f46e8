/**
 * Vector clocks: the last transaction of each session in a transaction's causal past. A clock is kept only as long as a
 * successor needs it, so that a million transactions need a few thousand clocks at a time.
 */

import { growArray, NONE } from '../../core/history/typed-arrays.ts'
import type { Meter } from '../../shared/limits.ts'

export class Clocks {
  /** All clocks, concatenated. Each entry is the index within a session of the last transaction seen from it, or NONE. */
  items: Int32Array
  private readonly row: Int32Array
  private readonly free: number[] = []
  private rows = 0

  constructor(
    size: number,
    readonly sessions: number,
    private readonly meter: Meter,
  ) {
    this.row = new Int32Array(size).fill(NONE)
    this.items = new Int32Array(sessions * 16)
    meter.hold(this.items.byteLength + this.row.byteLength)
  }

  /** The start of a transaction's clock in `items`. */
  at(one: number): number {
    return this.row[one]! * this.sessions
  }

  /** @throws OutOfLimits */
  create(one: number): void {
    this.row[one] = this.free.pop() ?? this.more()
    const at = this.at(one)
    this.items.fill(NONE, at, at + this.sessions)
  }

  /** @throws OutOfLimits */
  copy(from: number, to: number): void {
    this.row[to] = this.free.pop() ?? this.more()
    const { items, sessions } = this
    const [source, target] = [this.at(from), this.at(to)]
    // Faster than `copyWithin` for the usual number of sessions.
    for (let other = 0; other < sessions; other++) items[target + other] = items[source + other]!
  }

  /** Moves the clock of `from`, which no longer needs it, to `to` without copying. */
  hand(from: number, to: number): void {
    this.row[to] = this.row[from]!
  }

  release(one: number): void {
    this.free.push(this.row[one]!)
  }

  private more(): number {
    if ((this.rows + 1) * this.sessions > this.items.length) {
      this.meter.hold(this.items.byteLength)
      this.items = growArray(this.items, Int32Array)
    }
    return this.rows++
  }
}
