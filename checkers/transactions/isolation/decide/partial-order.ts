/** A partial order that grows pair by pair, with all that follows from them, and can go back to what it was. */
import type { Choice, Problem } from './problem.ts'

export class PartialOrder {
  private readonly words: number
  /** A row of bits for each node, those that come after it, and behind all rows one for those that come before it. */
  private readonly rows: Int32Array
  /** The places in `rows` that were changed, and what they held. */
  private readonly trail: number[] = []

  constructor(readonly size: number) {
    this.words = (size + 31) >> 5
    this.rows = new Int32Array(size * this.words * 2)
  }

  /** Bytes that an order of so many nodes takes. */
  static bytes(size: number): number {
    return size * ((size + 31) >> 5) * 8
  }

  precedes(one: number, other: number): boolean {
    return (this.rows[one * this.words + (other >> 5)]! & (1 << (other & 31))) !== 0
  }

  /** Whether one pair of a choice holds already. */
  decides({ first, second }: Choice): boolean {
    return (first !== undefined && this.precedes(...first)) || this.precedes(...second)
  }

  /** The pair of an undecided choice that must hold because the other one cannot; undefined where both still can. */
  forced({ first, second, read }: Choice, { partial }: Problem): 'first' | 'second' | undefined {
    if (this.precedes(second[1], second[0])) return 'first'
    const isBroken = first === undefined || this.precedes(first[1], first[0])
    return isBroken && (!partial || read === undefined) ? 'second' : undefined
  }

  /** Puts one node before another one. O(n² / 32) @returns false, and changes nothing, where the other one comes before it */
  add(one: number, other: number): boolean {
    if (one === other || this.precedes(other, one)) return false
    if (this.precedes(one, other)) return true
    const { size, words } = this
    this.spread(size + one, other, 0)
    this.spread(other, one, size)
    this.join(one * words, other * words, other)
    this.join((size + other) * words, (size + one) * words, one)
    return true
  }

  /** A place to go back to. */
  mark(): number {
    return this.trail.length
  }

  undo(mark: number): void {
    const { trail, rows } = this
    while (trail.length > mark) {
      const held = trail.pop()!
      rows[trail.pop()!] = held
    }
  }

  /** Every node in a row gets, in its row from `half` on, `target` with all that the row of `target` has there. */
  private spread(row: number, target: number, half: number): void {
    const { rows, words } = this
    for (let word = 0; word < words; word++)
      for (let left = rows[row * words + word]!; left !== 0; left &= left - 1) {
        const node = word * 32 + 31 - Math.clz32(left & -left)
        this.join((half + node) * words, (half + target) * words, target)
      }
  }

  private join(to: number, from: number, node: number): void {
    const { rows, words, trail } = this
    for (let word = 0; word < words; word++) {
      const own = word === node >> 5 ? 1 << (node & 31) : 0
      const joined = rows[to + word]! | rows[from + word]! | own
      if (joined === rows[to + word]) continue
      trail.push(to + word, rows[to + word]!)
      rows[to + word] = joined
    }
  }
}
