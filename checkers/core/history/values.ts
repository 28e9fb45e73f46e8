/**
 * The values of a history's events. Small integers, null, pairs and triples of those, and transactions are stored in
 * typed arrays, because allocating a million small arrays takes longer than checking the history.
 */
import { MicroOperations } from './micro-operations.ts'
import { growArray, NONE, SMALL_LENGTH } from './typed-arrays.ts'

/** Kinds of value in `ValueColumn.kind`. */
export const ABSENT = 0
export const NULL = 1
/** A 32-bit integer: the code is the number itself. */
export const NUMBER = 2
/** Pairs and triples of small integers or null: the code is the index of the first item in `elements`. */
export const PAIR = 3
export const TRIPLE = 4
/** Anything else: the code is its index in `others`. */
const OTHER = 5
/** A list of micro-operations: the code is its number in `transactions`. */
export const TRANSACTION = 6

/** Stands for null in `elements`. */
export const NULL_ELEMENT = -(2 ** 31)

/** An inclusive range of numbers. It is empty if `least` is greater than `greatest`. */
export interface IntegerRange {
  readonly least: number
  readonly greatest: number
}

/** The `value` column of a history. Each value is stored as a kind and a 32-bit code. */
export class ValueColumn {
  length = 0
  private least = Number.POSITIVE_INFINITY
  private greatest = Number.NEGATIVE_INFINITY
  private used = 0

  constructor(
    /** Kind and code of each value; may be longer than `length`. */
    public kind = new Uint8Array(SMALL_LENGTH),
    public code = new Int32Array(SMALL_LENGTH),
    /** The items of all pairs and triples, concatenated. */
    public elements = new Int32Array(SMALL_LENGTH),
    readonly transactions = new MicroOperations(),
    private readonly others: unknown[] = [],
  ) {}

  /** Appends a value. Amortised O(1). */
  push(value: unknown): void {
    const position = this.length++
    if (position === this.kind.length) {
      this.kind = growArray(this.kind, Uint8Array)
      this.code = growArray(this.code, Int32Array)
    }
    if (isInt32(value)) {
      this.set(position, NUMBER, value)
      this.widenSpan(value)
    } else if (value === undefined) this.set(position, ABSENT, 0)
    else if (value === null) this.set(position, NULL, 0)
    else if (isTuple(value)) this.set(position, value.length === 2 ? PAIR : TRIPLE, this.store(value))
    else {
      const transaction = Array.isArray(value) ? this.transactions.push(value) : NONE
      if (transaction !== NONE) this.set(position, TRANSACTION, transaction)
      else this.set(position, OTHER, this.others.push(value) - 1)
    }
  }

  /** The value at a position (0 … length-1). Pairs, triples and transactions are allocated on each call. */
  at(position: number): unknown {
    const code = this.code[position]!
    switch (this.kind[position]) {
      case ABSENT:
        return undefined
      case NULL:
        return null
      case NUMBER:
        return code
      case PAIR:
        return [this.element(code), this.element(code + 1)]
      case TRIPLE:
        return [this.element(code), this.element(code + 1), this.element(code + 2)]
      case TRANSACTION:
        return this.transactions.at(code)
      default:
        return this.others[code]
    }
  }

  /** The range of all small integers, including those in pairs and triples. */
  get span(): IntegerRange {
    return { least: this.least, greatest: this.greatest }
  }

  /** The length of the list at a position, or -1 if the value is not a list. */
  listLength(position: number): number {
    const kind = this.kind[position]
    if (kind === PAIR) return 2
    if (kind === TRIPLE) return 3
    if (kind === TRANSACTION) return this.transactions.count(this.code[position]!)
    const other = kind === OTHER ? this.others[this.code[position]!] : undefined
    return Array.isArray(other) ? other.length : -1
  }

  /**
   * Returns true if both positions hold the same small integer or pair. This is only a fast path: values for which it
   * returns false may still be equal.
   */
  isPlainlyEqual(one: number, other: number): boolean {
    const { kind, code, elements } = this
    if (kind[one] !== kind[other]) return false
    const a = code[one]!
    const b = code[other]!
    if (kind[one] !== PAIR) return kind[one] === NUMBER && a === b
    return elements[a] === elements[b] && elements[a + 1] === elements[b + 1]
  }

  /** Returns a copy with `change` applied to every value. O(n). */
  map(change: (value: unknown, position: number) => unknown): ValueColumn {
    const changed = new ValueColumn()
    for (let position = 0; position < this.length; position++) changed.push(change(this.at(position), position))
    return changed
  }

  /** A read-only column of the values at these positions. It shares its tables with this column. O(positions). */
  pick(positions: Int32Array): ValueColumn {
    const { elements, transactions, others } = this
    const kind = new Uint8Array(positions.length)
    const code = new Int32Array(positions.length)
    const picked = new ValueColumn(kind, code, elements, transactions, others)
    picked.length = positions.length
    for (let place = 0; place < kind.length; place++) {
      kind[place] = this.kind[positions[place]!]!
      code[place] = this.code[positions[place]!]!
      if (kind[place] === NUMBER) picked.widenSpan(code[place]!)
      const size = kind[place] === PAIR ? 2 : kind[place] === TRIPLE ? 3 : 0
      for (let nth = 0; nth < size; nth++) {
        const element = elements[code[place]! + nth]!
        if (element !== NULL_ELEMENT) picked.widenSpan(element)
      }
    }
    return picked
  }

  private element(place: number): number | null {
    const element = this.elements[place]!
    return element === NULL_ELEMENT ? null : element
  }

  private widenSpan(value: number): void {
    if (value < this.least) this.least = value
    if (value > this.greatest) this.greatest = value
  }

  private set(position: number, kind: number, code: number): void {
    this.kind[position] = kind
    this.code[position] = code
  }

  private store(tuple: readonly (number | null)[]): number {
    const place = this.used
    if (place + tuple.length > this.elements.length) this.elements = growArray(this.elements, Int32Array)
    for (const element of tuple) {
      this.elements[this.used++] = element ?? NULL_ELEMENT
      if (element !== null) this.widenSpan(element)
    }
    return place
  }
}

const isInt32 = (value: unknown): value is number => typeof value === 'number' && Object.is(value | 0, value)

const isElement = (value: unknown): boolean => value === null || (isInt32(value) && value !== NULL_ELEMENT)

const isTuple = (value: unknown): value is readonly (number | null)[] =>
  Array.isArray(value) &&
  (value.length === 2 || value.length === 3) &&
  isElement(value[0]) &&
  isElement(value[1]) &&
  (value.length === 2 || isElement(value[2]))
