/**
 * A list of ordering constraints between transactions (`from` must precede `to`), each with the read that implies it.
 */
import { growArray, SMALL_LENGTH } from '../../core/history/typed-arrays.ts'

export class OrderConstraints {
  length = 0
  from = new Int32Array(SMALL_LENGTH)
  /** May be INITIAL. Nothing can precede the initial state, so such a constraint is a violation by itself. */
  to = new Int32Array(SMALL_LENGTH)
  /**
   * For each constraint: the read that implies it. That read returned `to`'s version of a key, although its transaction
   * had seen `from`'s write of the key. NONE if the order comes directly from a list.
   */
  read = new Int32Array(SMALL_LENGTH)

  get bytes(): number {
    return this.from.length * 12
  }

  /** Appends a constraint, in amortised constant time. */
  add(from: number, to: number, read: number): void {
    if (this.length === this.from.length) {
      this.from = growArray(this.from, Int32Array)
      this.to = growArray(this.to, Int32Array)
      this.read = growArray(this.read, Int32Array)
    }
    this.from[this.length] = from
    this.to[this.length] = to
    this.read[this.length++] = read
  }

  /** A view of the first `length` constraints, sharing their arrays. */
  prefix(length: number): OrderConstraints {
    return Object.assign(new OrderConstraints(), {
      length,
      from: this.from,
      to: this.to,
      read: this.read,
    })
  }

  addAll({ length, from, to, read }: OrderConstraints): void {
    for (let at = 0; at < length; at++) this.add(from[at]!, to[at]!, read[at]!)
  }
}
