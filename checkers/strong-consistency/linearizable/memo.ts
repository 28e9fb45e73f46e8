/**
 * The memoization table of the linearizability search: the set of configurations (see search.ts) already visited. It is
 * an open-addressing hash table with integer rows [k + 1, state, mask…, used…]. A configuration is skipped if a visited
 * one has the same k, state and mask and used a subset of its indeterminate operations.
 */
export class VisitedConfigurations {
  private table: Int32Array
  private capacity = 64
  private size = 0
  private readonly width: number
  private readonly keyWords: number

  constructor(maskWords: number, usedWords: number) {
    this.keyWords = 2 + maskWords
    this.width = this.keyWords + usedWords
    this.table = new Int32Array(this.capacity * this.width)
  }

  /** The size of the table, plus the size of its replacement if it is about to grow. */
  get bytes(): number {
    const isAboutToGrow = this.size * 2 + 4096 >= this.capacity && this.capacity > 4096
    return isAboutToGrow ? this.table.byteLength * 3 : this.table.byteLength
  }

  /**
   * Adds the configuration [k, state, mask…, used…] that starts at `from[at]`. Returns false if a visited configuration
   * subsumes it.
   */
  add(from: Int32Array, at: number): boolean {
    if (this.size * 2 >= this.capacity) this.grow()
    const { table, width } = this
    for (let line = this.hash(from, at, 0); ; line = (line + 1) & (this.capacity - 1)) {
      const entry = line * width
      if (table[entry] === 0) {
        for (let i = 0; i < width; i++) table[entry + i] = from[at + i]!
        table[entry]!++
        this.size++
        return true
      }
      if (!this.sameKey(entry, from, at)) continue
      const order = this.compare(entry, from, at)
      if (order === SUBSET) return false
      if (order !== STRICT_SUPERSET) continue
      for (let i = this.keyWords; i < width; i++) table[entry + i] = from[at + i]!
      return true
    }
  }

  private sameKey(entry: number, from: Int32Array, at: number): boolean {
    const { table, keyWords } = this
    if (table[entry] !== from[at]! + 1) return false
    for (let i = 1; i < keyWords; i++) if (table[entry + i] !== from[at + i]) return false
    return true
  }

  private compare(entry: number, from: Int32Array, at: number): number {
    const { table, width } = this
    let more = false
    let fewer = true
    for (let i = this.keyWords; i < width; i++) {
      if ((table[entry + i]! & ~from[at + i]!) !== 0) more = true
      if ((from[at + i]! & ~table[entry + i]!) !== 0) fewer = false
    }
    if (!more) return SUBSET
    return fewer ? STRICT_SUPERSET : INCOMPARABLE
  }

  private hash(from: Int32Array, at: number, less: number): number {
    let h = Math.imul(from[at]! - less, 0x9e3779b1)
    for (let i = 1; i < this.keyWords; i++) {
      h = Math.imul(h ^ from[at + i]!, 0x85ebca6b)
      h ^= h >>> 15
    }
    h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
    return (h ^ (h >>> 16)) & (this.capacity - 1)
  }

  private grow(): void {
    const { table, width } = this
    this.capacity *= this.capacity < 65_536 ? 4 : 2
    const larger = new Int32Array(this.capacity * width)
    for (let old = 0; old < table.length; old += width) {
      if (table[old] === 0) continue
      let line = this.hash(table, old, 1)
      while (larger[line * width] !== 0) line = (line + 1) & (this.capacity - 1)
      for (let i = 0; i < width; i++) larger[line * width + i] = table[old + i]!
    }
    this.table = larger
  }
}

/** How the indeterminate operations used by a stored entry compare with those used by the new configuration. */
const SUBSET = 0
const STRICT_SUPERSET = 1
const INCOMPARABLE = 2
