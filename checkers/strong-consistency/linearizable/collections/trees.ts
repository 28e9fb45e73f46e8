/** Trees over ranks in typed arrays: minimum of a range, next free place, minimum from a place on. */

/** Numbers at places 0 … size-1; every operation O(log size). */
export class LeastOfRange {
  private readonly base: number
  private readonly least: Int32Array
  /** By node: what was added to all places below it. */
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

  /** The first place from … to-1 with a number less than the bound, or -1. */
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

/** Finds the next free place of 0 … size (Tarjan's union-find). All are free at first, and `size` always is. */
export class NextFree {
  private readonly next: Int32Array

  constructor(size: number) {
    this.next = Int32Array.from({ length: size + 1 }, (_, place) => place)
  }

  from(place: number): number {
    const { next } = this
    let free = place
    while (next[free] !== free) free = next[free]!
    for (let at = place; next[at] !== free; ) {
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

/** The least number put at or after a place (a Fenwick tree from the right). */
export class LeastAfter {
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
    for (let at = this.size - place; at > 0; at -= at & -at)
      least = Math.min(least, this.least[at]!)
    return least
  }
}
