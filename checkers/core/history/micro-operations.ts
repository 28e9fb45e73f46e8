/**
 * Stores transactions, which are lists of micro-operations `[f, key, value]`, in columns. Ten million small arrays on
 * the heap would take gigabytes. A transaction is a range of rows.
 */

import { internKey } from '../maps.ts'
import { ElementInterner } from './elements.ts'
import { SharedPrefixLists } from './lists.ts'
import { growArray, IntList, NONE, SMALL_LENGTH } from './typed-arrays.ts'

/** The name of a register, a list or a queue. */
export type Key = string | number

/** Marks a scalar in the `length` column. The `value` column then holds the scalar's code. */
export const SCALAR = -1
/** The maximum number of distinct function names, because the `f` column has 8 bits. */
const MAX_FUNCTIONS = 256

export class MicroOperations {
  /** The number of micro-operations; the columns may be longer. */
  used = 0
  /** Index into `fs`. */
  f = new Uint8Array(SMALL_LENGTH)
  /** Index into `keys`. */
  key = new Int32Array(SMALL_LENGTH)
  /**
   * For a scalar, its code in `elements`. For a list, the number of the stored list in `lists` that it is a prefix of.
   */
  value = new Int32Array(SMALL_LENGTH)
  /** The length of a list, or SCALAR. */
  length = new Int32Array(SMALL_LENGTH)
  readonly fs: string[] = []
  readonly keys: Key[] = []
  readonly elements = new ElementInterner()
  readonly lists = new SharedPrefixLists(this.elements)
  /** The index of each transaction's first micro-operation. A transaction ends where the next one begins. */
  private readonly begin = new IntList()
  private readonly fIds = new Map<string, number>()
  private readonly keyIds = new Map<Key, number>()

  constructor() {
    this.begin.push(0)
  }

  /** The index of a transaction's first micro-operation. */
  first(transaction: number): number {
    return this.begin.items[transaction]!
  }

  /** The index just past a transaction's last micro-operation. */
  end(transaction: number): number {
    return this.begin.items[transaction + 1]!
  }

  count(transaction: number): number {
    return this.end(transaction) - this.first(transaction)
  }

  /** Stores a transaction and returns its number, or NONE if the value is not a list of micro-operations. O(value) */
  push(value: readonly unknown[]): number {
    if (value.length === 0) return NONE
    const { used } = this
    for (const step of value)
      if (!this.append(step)) {
        this.used = used
        return NONE
      }
    return this.begin.push(this.used) - 1
  }

  /** Decodes a transaction into a list of micro-operations. */
  at(transaction: number): readonly unknown[] {
    const steps: unknown[] = []
    for (let at = this.first(transaction); at < this.end(transaction); at++) steps.push(this.microOperation(at))
    return steps
  }

  microOperation(at: number): readonly [f: string, key: Key, value: unknown] {
    const length = this.length[at]!
    const value = length === SCALAR ? this.elements.value(this.value[at]!) : this.lists.values(this.value[at]!, length)
    return [this.fs[this.f[at]!]!, this.keys[this.key[at]!]!, value]
  }

  private append(step: unknown): boolean {
    if (!Array.isArray(step) || step.length !== 3) return false
    const [f, key, value] = step as readonly unknown[]
    if (typeof f !== 'string' || !isKey(key) || value === undefined) return false
    const name = internInto(this.fIds, this.fs, f)
    if (name >= MAX_FUNCTIONS) return false
    const list = Array.isArray(value)
    const keyId = internInto(this.keyIds, this.keys, key)
    const code = list ? this.lists.add(keyId, value) : this.elements.code(value)
    if (this.used === this.f.length) this.grow()
    this.f[this.used] = name
    this.key[this.used] = keyId
    this.value[this.used] = code
    this.length[this.used] = list ? value.length : SCALAR
    this.used++
    return true
  }

  private grow(): void {
    this.f = growArray(this.f, Uint8Array)
    this.key = growArray(this.key, Int32Array)
    this.value = growArray(this.value, Int32Array)
    this.length = growArray(this.length, Int32Array)
  }
}

const isKey = (key: unknown): key is Key => typeof key === 'string' || (typeof key === 'number' && !Object.is(key, -0))

const internInto = <T>(ids: Map<T, number>, items: T[], item: T): number => {
  const number = internKey(ids, item)
  if (number === items.length) items.push(item)
  return number
}
