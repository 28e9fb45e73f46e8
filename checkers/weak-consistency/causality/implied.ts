/** Pairs of transactions of which the first must come before the second, each with its reason. */
import { doubled } from '../../core/history/typed-arrays.ts'

export class Implied {
  length = 0
  from = new Int32Array(1024)
  /** Or INITIAL, before which nothing can be: the read alone breaks the level. */
  to = new Int32Array(1024)
  /** The read of the second one's version by a transaction that had seen the first, which wrote the key too; NONE where a list shows both. */
  read = new Int32Array(1024)

  get bytes(): number {
    return this.from.length * 12
  }

  /** Amortised O(1) */
  add(from: number, to: number, read: number): void {
    if (this.length === this.from.length) {
      this.from = doubled(this.from, Int32Array)
      this.to = doubled(this.to, Int32Array)
      this.read = doubled(this.read, Int32Array)
    }
    this.from[this.length] = from
    this.to[this.length] = to
    this.read[this.length++] = read
  }

  /** The first of them, as they are now. */
  firstOnes(length: number): Implied {
    return Object.assign(new Implied(), { length, from: this.from, to: this.to, read: this.read })
  }

  addAll({ length, from, to, read }: Implied): void {
    for (let at = 0; at < length; at++) this.add(from[at]!, to[at]!, read[at]!)
  }
}
