/**
 * Stores the lists that transactions read, with shared prefixes. Reads of one key are nearly always prefixes of each other,
 * so only the longest is stored. It is called a spine, and a read is a spine and a length.
 *
 * For example, [1], [1, 2, 3] and [1, 2] share the spine [1, 2, 3], with the lengths 1, 3 and 2. The read [1, 4] diverges,
 * so it starts a second spine.
 */
import { Elements } from './elements.ts'
import { growArray, Ints, NONE } from './typed-arrays.ts'

/** A list is compared with this many of its key's newest spines before it starts a new one. */
const TRIES = 4
const SMALLEST = 8

export class Lists {
  /** The codes of the elements of all spines. */
  items = new Int32Array(1024)
  /** The start of each spine in `items`, and its length. */
  readonly start = new Ints()
  readonly length = new Ints()
  /** The key of each spine. */
  readonly key = new Ints()
  private readonly capacity = new Ints()
  /** A linked list of spines per key: `newest` is its head, and `older` is the next pointer. */
  private readonly newest = new Ints()
  private readonly older = new Ints()
  private used = 0

  constructor(private readonly elements: Elements = new Elements()) {}

  /** The number of spines. */
  get size(): number {
    return this.start.length
  }

  /** Returns a spine that has the list as a prefix; extends or creates one if necessary. O(list) */
  add(key: number, list: readonly unknown[]): number {
    while (this.newest.length <= key) this.newest.push(NONE)
    let spine = this.newest.items[key]!
    for (let tries = 0; tries < TRIES && spine !== NONE; tries++) {
      const same = this.common(spine, list)
      if (same === list.length) return spine
      if (same === this.length.items[spine]) {
        this.extend(spine, list)
        return spine
      }
      spine = this.older.items[spine]!
    }
    return this.create(key, list)
  }

  /** The codes of the first elements of a spine. */
  codes(spine: number, length: number): Int32Array {
    const start = this.start.items[spine]!
    return this.items.subarray(start, start + length)
  }

  /** The first elements of a spine. */
  values(spine: number, length: number): unknown[] {
    return Array.from(this.codes(spine, length), (code) => this.elements.value(code))
  }

  /** The length of the common prefix of the spine and the list. */
  private common(spine: number, list: readonly unknown[]): number {
    const { items, elements } = this
    const start = this.start.items[spine]!
    const most = Math.min(list.length, this.length.items[spine]!)
    let at = 0
    while (at < most && items[start + at] === elements.code(list[at]!)) at++
    return at
  }

  private extend(spine: number, list: readonly unknown[]): void {
    const { start, length, capacity } = this
    const from = length.items[spine]!
    if (list.length > capacity.items[spine]!) {
      const old = start.items[spine]!
      const place = this.reserve(list.length * 2)
      this.items.copyWithin(place, old, old + from)
      start.items[spine] = place
      capacity.items[spine] = list.length * 2
    }
    this.write(start.items[spine]!, list, from)
    length.items[spine] = list.length
  }

  private create(key: number, list: readonly unknown[]): number {
    const capacity = Math.max(SMALLEST, list.length)
    const place = this.reserve(capacity)
    this.write(place, list, 0)
    const spine = this.start.push(place)
    this.length.push(list.length)
    this.capacity.push(capacity)
    this.key.push(key)
    this.older.push(this.newest.items[key]!)
    this.newest.items[key] = spine
    return spine
  }

  private write(place: number, list: readonly unknown[], from: number): void {
    for (let at = from; at < list.length; at++)
      this.items[place + at] = this.elements.code(list[at]!)
  }

  private reserve(length: number): number {
    const place = this.used
    this.used += length
    if (this.used > this.items.length) this.items = growArray(this.items, Int32Array, this.used)
    return place
  }
}
