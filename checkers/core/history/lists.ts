/**
 * Stores the lists that transactions read, sharing their prefixes. Reads of one key are nearly always prefixes of each
 * other, so only the longest list is stored. That stored list is called a spine, and a read is represented by a spine's
 * number and a length.
 *
 * For example, [1], [1, 2, 3] and [1, 2] share the spine [1, 2, 3], with the lengths 1, 3 and 2. The read [1, 4]
 * diverges, so it starts a second spine.
 */
import { ElementInterner } from './elements.ts'
import { growArray, IntList, NONE, SMALL_LENGTH } from './typed-arrays.ts'

/** A new list is compared with this many of its key's most recently stored lists, to find one that it can share. */
const MAX_COMPARISONS = 4
const MIN_CAPACITY = 8

export class SharedPrefixLists {
  /** The element codes of all stored lists, concatenated. */
  items = new Int32Array(SMALL_LENGTH)
  /** For each stored list: its offset in `items`, and its length. */
  readonly start = new IntList()
  readonly length = new IntList()
  /** For each stored list: the number of its key. */
  readonly key = new IntList()
  private readonly capacity = new IntList()
  /** The stored lists of each key form a linked list: `newest` holds its head, and `older` the next pointers. */
  private readonly newest = new IntList()
  private readonly older = new IntList()
  private used = 0

  constructor(private readonly elements: ElementInterner = new ElementInterner()) {}

  /** The number of stored lists. */
  get size(): number {
    return this.start.length
  }

  /**
   * Returns the number of a stored list that starts with `list`. Extends or creates a stored list if necessary. O(list
   * length).
   */
  add(key: number, list: readonly unknown[]): number {
    while (this.newest.length <= key) this.newest.push(NONE)
    let spine = this.newest.items[key]!
    for (let tries = 0; tries < MAX_COMPARISONS && spine !== NONE; tries++) {
      const same = this.commonPrefixLength(spine, list)
      if (same === list.length) return spine
      if (same === this.length.items[spine]) {
        this.extend(spine, list)
        return spine
      }
      spine = this.older.items[spine]!
    }
    return this.create(key, list)
  }

  /** Returns the codes of the first `length` elements of the stored list number `spine`. */
  codes(spine: number, length: number): Int32Array {
    const start = this.start.items[spine]!
    return this.items.subarray(start, start + length)
  }

  /** Returns the first `length` elements of the stored list number `spine`. */
  values(spine: number, length: number): unknown[] {
    // `Array.from` with a function is several times slower.
    const values = []
    for (const code of this.codes(spine, length)) values.push(this.elements.value(code))
    return values
  }

  /** Returns the length of the common prefix of `list` and the stored list number `spine`. */
  private commonPrefixLength(spine: number, list: readonly unknown[]): number {
    const { items, elements } = this
    const start = this.start.items[spine]!
    const maxLength = Math.min(list.length, this.length.items[spine]!)
    let at = 0
    while (at < maxLength && items[start + at] === elements.code(list[at]!)) at++
    return at
  }

  private extend(spine: number, list: readonly unknown[]): void {
    const { start, length, capacity } = this
    const from = length.items[spine]!
    if (list.length > capacity.items[spine]!) {
      const old = start.items[spine]!
      const offset = this.reserve(list.length * 2)
      this.items.copyWithin(offset, old, old + from)
      start.items[spine] = offset
      capacity.items[spine] = list.length * 2
    }
    this.write(start.items[spine]!, list, from)
    length.items[spine] = list.length
  }

  private create(key: number, list: readonly unknown[]): number {
    const capacity = Math.max(MIN_CAPACITY, list.length)
    const offset = this.reserve(capacity)
    this.write(offset, list, 0)
    const spine = this.start.push(offset)
    this.length.push(list.length)
    this.capacity.push(capacity)
    this.key.push(key)
    this.older.push(this.newest.items[key]!)
    this.newest.items[key] = spine
    return spine
  }

  private write(offset: number, list: readonly unknown[], from: number): void {
    for (let at = from; at < list.length; at++) this.items[offset + at] = this.elements.code(list[at]!)
  }

  private reserve(length: number): number {
    const offset = this.used
    this.used += length
    if (this.used > this.items.length) this.items = growArray(this.items, Int32Array, this.used)
    return offset
  }
}
