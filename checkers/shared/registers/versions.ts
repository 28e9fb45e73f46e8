/**
 * Interns (key, value) pairs as version numbers. Integers in a narrow range are looked up in a direct table, and other
 * values in an open-addressing hash table on typed arrays. A `Map` keyed by pairs costs ten times as much.
 */
import { growArray } from '../../core/history/typed-arrays.ts'
import { type IntegerRange, NULL_ELEMENT, NUMBER, PAIR, TRIPLE, type ValueColumn } from '../../core/history/values.ts'
import { type Primitive, primitive } from '../../core/model.ts'

/** How to read a version's code: as the integer itself, or as an index into `others`. */
const SMALL = 0
const INTERNED = 1

/** Gives each (key, value) pair a number, called its version. */
export class VersionTable {
  /** The number of versions. */
  size = 0
  /** Two integers per version, adjacent because they are read together: its code, and key * 2 + kind. */
  private entries: Int32Array
  /**
   * The direct table: `width` entries per key, for the integers from `least` up. An entry is version + 1, or 0 if
   * unused.
   */
  private readonly direct: Int32Array
  private readonly least: number
  private readonly width: number
  /** The hash table for all other values. A slot is version + 1, or 0 if empty. */
  private slots: Int32Array
  private hashed = 0
  private readonly others: Primitive[] = []
  private readonly otherIds = new Map<Primitive, number>()

  /**
   * @param keys the number of keys; key k starts with version k
   * @param initial the initial value of each key
   * @param expected the expected number of versions; the tables grow if there are more
   * @param span the range of the small integers in the history
   */
  constructor(
    readonly keys: number,
    initial: Primitive | ((key: number) => Primitive),
    expected: number,
    { least, greatest }: IntegerRange,
  ) {
    const capacity = keys + expected
    const width = greatest - least + 1
    const usesDirectTable = width > 0 && width * keys <= capacity * 2
    this.least = usesDirectTable ? least : 0
    this.width = usesDirectTable ? width : 0
    this.direct = new Int32Array(this.width * keys)
    this.entries = new Int32Array(capacity * 2)
    this.slots = new Int32Array(2 ** Math.ceil(Math.log2(usesDirectTable ? 16 : Math.max(16, capacity * 2))))
    for (let key = 0; key < keys; key++) this.ofPrimitive(key, typeof initial === 'function' ? initial(key) : initial)
  }

  /** Returns the version number of a key's value, and assigns a new number to a new value. Amortised O(1). */
  of(key: number, value: unknown): number {
    return this.ofPrimitive(key, primitive(value))
  }

  /**
   * Like `of`, for a value that is already a Primitive. Encoding it again would mistake an encoded list for a string.
   */
  ofPrimitive(key: number, value: Primitive): number {
    if (typeof value === 'number' && (value | 0) === value) return this.ofInteger(key, value)
    let id = this.otherIds.get(value)
    if (id === undefined) {
      id = this.others.length
      this.others.push(value)
      this.otherIds.set(value, id)
    }
    return this.intern(key, INTERNED, id)
  }

  /** Returns the version number of the value at `position` in `values`. */
  at(key: number, values: ValueColumn, position: number): number {
    return values.kind[position] === NUMBER
      ? this.ofInteger(key, values.code[position]!)
      : this.of(key, values.at(position))
  }

  /** Returns the version number of the `nth` element of the list at `position` in `values`. */
  element(key: number, values: ValueColumn, position: number, nth: number): number {
    const kind = values.kind[position]
    if (kind !== PAIR && kind !== TRIPLE) return this.of(key, (values.at(position) as readonly unknown[])[nth])
    const element = values.elements[values.code[position]! + nth]!
    return element === NULL_ELEMENT ? this.of(key, null) : this.ofInteger(key, element)
  }

  /** The value of a version. */
  value(version: number): Primitive {
    const code = this.entries[version * 2]!
    return (this.entries[version * 2 + 1]! & 1) === SMALL ? code : this.others[code]!
  }

  /** The key of a version. */
  key(version: number): number {
    return this.entries[version * 2 + 1]! >> 1
  }

  get bytes(): number {
    return this.entries.byteLength + this.direct.byteLength + this.slots.byteLength
  }

  private ofInteger(key: number, value: number): number {
    const place = value - this.least
    if (place < 0 || place >= this.width) return this.intern(key, SMALL, value)
    const version = this.direct[key * this.width + place]!
    if (version > 0) return version - 1
    const fresh = this.append(key * 2 + SMALL, value)
    this.direct[key * this.width + place] = fresh + 1
    return fresh
  }

  private intern(key: number, kind: number, code: number): number {
    const { slots, entries } = this
    const owner = key * 2 + kind
    const mask = slots.length - 1
    for (let slot = hash(owner, code) & mask; ; slot = (slot + PROBE_STEP) & mask) {
      const version = slots[slot]! - 1
      if (version < 0) return this.add(owner, code, slot)
      if (entries[version * 2] === code && entries[version * 2 + 1] === owner) return version
    }
  }

  private add(owner: number, code: number, slot: number): number {
    const version = this.append(owner, code)
    this.hashed++
    if (this.hashed * 2 <= this.slots.length) this.slots[slot] = version + 1
    else this.rehash()
    return version
  }

  private append(owner: number, code: number): number {
    const version = this.size
    if (version * 2 === this.entries.length) this.grow()
    this.entries[version * 2] = code
    this.entries[version * 2 + 1] = owner
    this.size = version + 1
    return version
  }

  private isInDirectTable(version: number): boolean {
    const place = this.entries[version * 2]! - this.least
    const isNumber = (this.entries[version * 2 + 1]! & 1) === SMALL
    return isNumber && place >= 0 && place < this.width
  }

  private grow(): void {
    this.entries = growArray(this.entries, Int32Array, this.size * 2 + 32)
  }

  private rehash(): void {
    const slots = new Int32Array(this.slots.length * 2)
    const mask = slots.length - 1
    for (let version = 0; version < this.size; version++) {
      if (this.isInDirectTable(version)) continue
      let slot = hash(this.entries[version * 2 + 1]!, this.entries[version * 2]!) & mask
      while (slots[slot] !== 0) slot = (slot + PROBE_STEP) & mask
      slots[slot] = version + 1
    }
    this.slots = slots
  }
}

/** This many consecutive codes hash to adjacent slots, which fill one 64-byte cache line. */
const SLOTS_PER_CACHE_LINE = 16
/** The probe step: one cache line plus one slot. It is odd, so probing visits every slot. */
const PROBE_STEP = SLOTS_PER_CACHE_LINE + 1

const hash = (owner: number, code: number): number => {
  let line = Math.imul(code >> 4, 0x9e3779b1) ^ Math.imul(owner + 1, 0x85ebca6b)
  line = Math.imul(line ^ (line >>> 15), 0x2c1b3c6d)
  return ((line ^ (line >>> 13)) << 4) | (code & (SLOTS_PER_CACHE_LINE - 1))
}
