/** Index structures over event ranks, in typed arrays: range minimum, next free index, and suffix minimum. */

/** A segment tree for range addition and range minimum. Every operation takes O(log size). */
export class RangeMinTree {
  private readonly base: number
  private readonly least: Int32Array
  /** By node: the amount added to its whole range. */
  private readonly added: Int32Array

  constructor(values: Int32Array) {
    let base = 1
    while (base < values.length) base *= 2
    this.base = base
    this.least = new Int32Array(base * 2).fill(2 ** 30)
    this.added = new Int32Array(base * 2)
    this.least.set(values, base)
    for (let node = base - 1; node > 0; node--)
      this.least[node] = Math.min(this.least[node * 2]!, this.least[node * 2 + 1]!)
  }

  add(from: number, to: number, amount: number): void {
    const { least, added } = this
    const change = (node: number, low: number, high: number): void => {
      if (to <= low || high <= from) return
      if (from <= low && high <= to) {
        least[node]! += amount
        added[node]! += amount
        return
      }
      const middle = (low + high) >>> 1
      change(node * 2, low, middle)
      change(node * 2 + 1, middle, high)
      least[node] = Math.min(least[node * 2]!, least[node * 2 + 1]!) + added[node]!
    }
    change(1, 0, this.base)
  }

  /** Returns the first index in from … to-1 whose value is less than `bound`, or -1. */
  firstBelow(from: number, to: number, bound: number): number {
    const { least, added } = this
    const find = (node: number, low: number, high: number, wanted: number): number => {
      if (to <= low || high <= from || least[node]! >= wanted) return -1
      if (high - low === 1) return low
      const middle = (low + high) >>> 1
      const below = wanted - added[node]!
      const left = find(node * 2, low, middle, below)
      return left >= 0 ? left : find(node * 2 + 1, middle, high, below)
    }
    return find(1, 0, this.base, bound)
  }

  get bytes(): number {
    return this.least.byteLength * 2
  }
}

/** Finds the next free index in 0 … size (Tarjan's union-find). All start free, and `size` always stays free. */
export class FreeIndexFinder {
  private readonly next: Int32Array

  constructor(size: number) {
    this.next = Int32Array.from({ length: size + 1 }, (_, place) => place)
  }

  from(place: number): number {
    const { next } = this
    let free = place
    while (next[free] !== free) free = next[free]!
    for (let at = place; next[at] !== free;) {
      const after = next[at]!
      next[at] = free
      at = after
    }
    return free
  }

  take(place: number): void {
    this.next[place] = place + 1
  }
}

/** Suffix minimum: the smallest value stored at or after an index (a reversed Fenwick tree). */
export class SuffixMinTree {
  private readonly least: Int32Array

  constructor(
    private readonly size: number,
    none: number,
  ) {
    this.least = new Int32Array(size + 1).fill(none)
  }

  put(place: number, value: number): void {
    for (let at = this.size - place; at <= this.size; at += at & -at)
      if (value < this.least[at]!) this.least[at] = value
  }

  from(place: number): number {
    let least = this.least[0]!
    for (let at = this.size - place; at > 0; at -= at & -at) least = Math.min(least, this.least[at]!)
    return least
  }
}
