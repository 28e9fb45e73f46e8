/**
 * A hash table of the micro-operation that wrote each value of each key. Clients usually write ascending numbers,
 * so values written together are kept together in memory. If that leads to many collisions, blocks of neighbouring
 * values are hashed.
 */
import { FAIL, NONE } from '../../core/history/history.ts'
import { READ, type Transactions, WRITE } from './columns.ts'

/** How many values next to each other stay together where places are drawn: a line of the cache and more. */
const NEIGHBOURS = 6
/** So far from its place a value may stand at most where places are not drawn. */
const NEAR = 32

export class Writers {
  /** Writes of the initial value, or of what an earlier one wrote to the same key, in ascending order. Failed ones do not count. */
  readonly duplicates: readonly number[]
  private readonly slots: Int32Array
  private readonly mask: number
  /** Where the range of each key begins, less its least value. */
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

  /** 1 for each write of a value that was written to its key several times: nobody can tell them apart. */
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

  /** The duplicates; undefined where it crowds. */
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

  /** The slot of a value of a key, or the free one that it would take; NONE where there is none near enough. */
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

/** Undefined where the keys' values are so far from each other that a table has not room for all between. */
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
