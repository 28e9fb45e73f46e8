/**
 * A hash table from (key, value) to the micro-operation that wrote it, with linear probing. Clients usually write ascending
 * numbers, so the table first uses the value as an offset, which keeps consecutive writes close in memory. If that causes
 * too many collisions, it hashes blocks of consecutive values instead.
 */
import { FAIL, NONE } from '../../core/history/history.ts'
import { READ, type Transactions, WRITE } from './columns.ts'

/** When hashing, blocks of 2^NEIGHBOURS consecutive values stay together, for cache locality. */
const NEIGHBOURS = 6
/** The longest probe sequence allowed before the table switches to hashing. */
const NEAR = 32

export class Writers {
  /** Writes that repeat the initial value or an earlier write to the same key, in ascending order. Failed writes do not count. */
  readonly duplicates: readonly number[]
  private readonly slots: Int32Array
  private readonly mask: number
  /** By key: the start of its slot range, minus its smallest value. */
  private readonly base: Int32Array
  private drawn = false

  /** O(micro-operations + keys) */
  constructor(private readonly transactions: Transactions) {
    const { kind, owner, key, value, keys } = transactions
    const least = new Int32Array(keys).fill(LARGEST)
    const most = new Int32Array(keys).fill(-LARGEST)
    let writes = 0
    for (let at = 0; at < owner.length; at++) {
      if (kind[at] === READ || owner[at] === NONE) continue
      writes++
      const [one, written] = [key[at]!, value[at]!]
      if (written < least[one]!) least[one] = written
      if (written > most[one]!) most[one] = written
    }
    const size = 2 ** Math.ceil(Math.log2(writes * 2 + 2))
    this.slots = new Int32Array(size)
    this.mask = size - 1
    this.base = ranges(least, most, size) ?? new Int32Array(keys)
    const duplicates = this.fill()
    if (duplicates === undefined) this.drawn = true
    this.duplicates = duplicates ?? this.fill()!
  }

  get bytes(): number {
    return this.slots.byteLength + this.base.byteLength
  }

  /** By micro-operation: 1 for a write whose value is not unique for its key. */
  ambiguous(): Uint8Array {
    const { key, value, owner } = this.transactions
    const ambiguous = new Uint8Array(owner.length)
    for (const at of this.duplicates) {
      ambiguous[at] = 1
      ambiguous[this.of(key[at]!, value[at]!)] = 1
    }
    return ambiguous
  }

  /** The first write of a value to a key, or NONE. It is a failed one only if all of them failed. O(1) */
  of(key: number, value: number): number {
    const slot = this.find(key, value)
    return slot === NONE ? NONE : this.slots[slot]!
  }

  /** Fills the table. @returns the duplicates, or undefined if there are too many collisions */
  private fill(): number[] | undefined {
    const { slots } = this
    const { kind, owner, key, value, outcome, beginning } = this.transactions
    slots.fill(NONE)
    const duplicates: number[] = []
    for (let at = 0; at < owner.length; at++) {
      if (kind[at] === READ || owner[at] === NONE) continue
      const slot = this.find(key[at]!, value[at]!)
      if (slot === NONE) return undefined
      const known = slots[slot]!
      if (outcome[owner[at]!] === FAIL) {
        if (known === NONE) slots[slot] = at
        continue
      }
      const isFirst = known === NONE || outcome[owner[known]!] === FAIL
      if (isFirst) slots[slot] = at
      if (!isFirst || (kind[at] === WRITE && value[at] === beginning.initial[key[at]!]))
        duplicates.push(at)
    }
    return duplicates
  }

  /** The slot that holds (key, value), or the free slot for it. NONE if the probe limit is reached. */
  private find(key: number, value: number): number {
    const { slots, mask, drawn } = this
    const { key: keys, value: values } = this.transactions
    const most = drawn ? mask : NEAR
    let slot = (drawn ? hash(key, value) : this.base[key]! + value) & mask
    for (let steps = 0; steps <= most; steps++) {
      const at = slots[slot]!
      if (at === NONE || (keys[at] === key && values[at] === value)) return slot
      slot = (slot + 1) & mask
    }
    return NONE
  }
}

const LARGEST = 2 ** 31 - 1

/** Gives each key a slot range that spans its values. Undefined if the ranges do not fit in the table. */
const ranges = (least: Int32Array, most: Int32Array, size: number): Int32Array | undefined => {
  const base = new Int32Array(least.length)
  let used = 0
  for (let key = 0; key < least.length; key++) {
    if (most[key]! < least[key]!) continue
    base[key] = used - least[key]!
    used += most[key]! - least[key]! + 1
    if (used > size) return undefined
  }
  return base
}

const hash = (key: number, value: number): number => {
  let mixed = Math.imul(key, 0x9e3779b1) ^ Math.imul(value >> NEIGHBOURS, 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35)
  return ((mixed ^ (mixed >>> 13)) << NEIGHBOURS) + (value & ((1 << NEIGHBOURS) - 1))
}
