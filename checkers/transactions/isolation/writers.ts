/**
 * A hash table from (key, value) to the micro-operation that wrote it, with linear probing. Clients usually write
 * ascending numbers, so the table first uses the value as an offset, which keeps consecutive writes close in memory. If
 * that causes too many collisions, it hashes blocks of consecutive values instead.
 */
import { FAIL, NONE } from '../../core/history/history.ts'
import { READ, type TransactionColumns, WRITE } from './columns.ts'

/** The hash keeps blocks of 2^BLOCK_BITS consecutive values next to each other, for cache locality. */
const BLOCK_BITS = 6
/** The longest probe sequence allowed before the table switches to hashing. */
const MAX_PROBES = 32

export class WriterIndex {
  /**
   * Writes that repeat the initial value or an earlier write to the same key, in ascending order. Failed writes do not
   * count.
   */
  readonly duplicates: readonly number[]
  private readonly slots: Int32Array
  private readonly mask: number
  /** For each key: the offset to add to a value to get its slot. */
  private readonly base: Int32Array
  private isHashed = false

  /** O(micro-operations + keys) */
  constructor(private readonly transactions: TransactionColumns) {
    const { kind, owner, key, value, keys } = transactions
    const min = new Int32Array(keys).fill(MAX_INT32)
    const max = new Int32Array(keys).fill(-MAX_INT32)
    let writes = 0
    for (let at = 0; at < owner.length; at++) {
      if (kind[at] === READ || owner[at] === NONE) continue
      writes++
      const [one, written] = [key[at]!, value[at]!]
      if (written < min[one]!) min[one] = written
      if (written > max[one]!) max[one] = written
    }
    const size = 2 ** Math.ceil(Math.log2(writes * 2 + 2))
    this.slots = new Int32Array(size)
    this.mask = size - 1
    this.base = assignSlotRanges(min, max, size) ?? new Int32Array(keys)
    const duplicates = this.fill()
    if (duplicates === undefined) this.isHashed = true
    this.duplicates = duplicates ?? this.fill()!
  }

  get bytes(): number {
    return this.slots.byteLength + this.base.byteLength
  }

  /** Returns an array with 1 for the writes of any value that was written to its key more than once. */
  ambiguous(): Uint8Array {
    const { key, value, owner } = this.transactions
    const ambiguous = new Uint8Array(owner.length)
    for (const at of this.duplicates) {
      ambiguous[at] = 1
      ambiguous[this.of(key[at]!, value[at]!)] = 1
    }
    return ambiguous
  }

  /**
   * The micro-operation that first wrote the value to the key, or NONE. A write that did not fail is preferred to a
   * failed one. O(1)
   */
  of(key: number, value: number): number {
    const slot = this.find(key, value)
    return slot === NONE ? NONE : this.slots[slot]!
  }

  /** Fills the table. @returns the duplicates, or undefined if there are too many collisions */
  private fill(): number[] | undefined {
    const { slots } = this
    const { kind, owner, key, value, outcome, encodedInitials } = this.transactions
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
      if (!isFirst || (kind[at] === WRITE && value[at] === encodedInitials.initial[key[at]!])) duplicates.push(at)
    }
    return duplicates
  }

  /** The slot that holds (key, value), or the free slot for it. NONE if the probe limit is reached. */
  private find(key: number, value: number): number {
    const { slots, mask, isHashed } = this
    const { key: keys, value: values } = this.transactions
    const maxProbes = isHashed ? mask : MAX_PROBES
    let slot = (isHashed ? hash(key, value) : this.base[key]! + value) & mask
    for (let steps = 0; steps <= maxProbes; steps++) {
      const at = slots[slot]!
      if (at === NONE || (keys[at] === key && values[at] === value)) return slot
      slot = (slot + 1) & mask
    }
    return NONE
  }
}

const MAX_INT32 = 2 ** 31 - 1

/** Gives each key a slot range that spans its values. Undefined if the ranges do not fit in the table. */
const assignSlotRanges = (min: Int32Array, max: Int32Array, size: number): Int32Array | undefined => {
  const base = new Int32Array(min.length)
  let used = 0
  for (let key = 0; key < min.length; key++) {
    if (max[key]! < min[key]!) continue
    base[key] = used - min[key]!
    used += max[key]! - min[key]! + 1
    if (used > size) return undefined
  }
  return base
}

const hash = (key: number, value: number): number => {
  let mixed = Math.imul(key, 0x9e3779b1) ^ Math.imul(value >> BLOCK_BITS, 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35)
  return ((mixed ^ (mixed >>> 13)) << BLOCK_BITS) + (value & ((1 << BLOCK_BITS) - 1))
}
