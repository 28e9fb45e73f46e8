/**
 * Stores the transactions of a history in typed arrays, for speed. Some arrays have one entry per transaction, in
 * invocation order; the others have one entry per micro-operation (a read, write or append).
 *
 * A committed transaction's micro-operations come from its completion event. For any other outcome they come from the
 * invocation, so the reads have no values.
 */

import { NULL_CODE } from '../../core/history/elements.ts'
import { type History, INFO, INVOKE, type Key, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { type MicroOperations, SCALAR } from '../../core/history/micro-operations.ts'
import { TRANSACTION } from '../../core/history/values.ts'
import { getOwnValue } from '../../core/maps.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import { truncate } from '../../shared/format.ts'
import { filterIndices } from '../../shared/sorting.ts'
import { type DataType, type EncodedInitialValues, encodeInitialValues, type InitialValues } from './initial.ts'

export { NULL_CODE, SCALAR }

/** Kinds of micro-operation. */
export const READ = 0
export const APPEND = 1
export const WRITE = 2
const kinds: Readonly<Record<string, number>> = {
  r: READ,
  read: READ,
  append: APPEND,
  w: WRITE,
  write: WRITE,
}
const OTHER = 255

export interface TransactionColumns {
  readonly history: History
  /** The number of transactions. */
  readonly size: number
  /** Positions of the events in the history; `completed` may be NONE. */
  readonly invoked: Int32Array
  readonly completed: Int32Array
  readonly process: Int32Array
  /** OK, FAIL, or INFO if the outcome is unknown. */
  readonly outcome: Uint8Array
  /** A transaction's micro-operations are the range [first, end). */
  readonly first: Int32Array
  readonly end: Int32Array

  /** READ, APPEND or WRITE. */
  readonly kind: Uint8Array
  /** The key of each micro-operation, as a number from 0 to `keys` - 1. */
  readonly key: Int32Array
  /**
   * The value that each micro-operation wrote or read, as an integer code (NULL_CODE for null). For a list read, it is
   * the number of a stored list that starts with the elements read: see `core/history/lists.ts`.
   */
  readonly value: Int32Array
  /** The length of the list that a micro-operation read, or SCALAR if its value is not a list. */
  readonly length: Int32Array
  /** The transaction of each micro-operation, or NONE. */
  readonly owner: Int32Array
  /** The number of keys. */
  readonly keys: number
  /** Maps the numbers back to key names, values and list elements. */
  readonly names: MicroOperations
  /** The initial value of each key as the user gave it. The next field holds the same values as integer codes. */
  readonly initials: InitialValues
  readonly encodedInitials: EncodedInitialValues
}

/**
 * Converts a history to columns of transactions. O(micro-operations)
 * @param deletes whether a transaction may write null or the initial value to a register
 * @throws UnsupportedOperationError if an operation is not a transaction of the data type
 */
export const buildTransactionColumns = (
  history: History,
  type: DataType,
  initials: InitialValues = {},
  { deletes = false } = {},
): TransactionColumns => new TransactionParser(history, type, initials, deletes && type === 'rw-register').read()

/** The name of a key in the original history. */
export const getKeyName = ({ names }: TransactionColumns, key: number): Key => names.keys[key]!

/** The value that a code stands for. */
export const valueOfCode = ({ names }: TransactionColumns, code: number): unknown => names.elements.value(code)

/** The initial elements of a list. */
export const initialElements = ({ encodedInitials }: TransactionColumns, key: number): Int32Array =>
  (encodedInitials.elements.size === 0 ? undefined : encodedInitials.elements.get(key)) ?? NO_ELEMENTS

const NO_ELEMENTS = new Int32Array(0)

/** The element codes of a list read. A read of nil counts as the empty list. */
export const readCodes = ({ length, value, names }: TransactionColumns, read: number): Int32Array =>
  length[read] === SCALAR ? NO_ELEMENTS : names.lists.codes(value[read]!, length[read]!)

/** The micro-operations of transaction `one` that have the wanted kind (READ, APPEND or WRITE). */
export const listMicroOperationsOfKind = (
  { first, end, kind }: TransactionColumns,
  one: number,
  wanted: number,
): readonly number[] =>
  filterIndices(end[one]! - first[one]!, (at) => kind[first[one]! + at] === wanted).map((at) => first[one]! + at)

/** The `index` of the transaction's invocation, by which anomalies refer to it. */
export const getInvocationIndex = ({ history, invoked }: TransactionColumns, transaction: number): number =>
  history.columns.index[invoked[transaction]!]!

/** The memory that the columns use in addition to the history's. */
export const countColumnBytes = ({ size, owner }: TransactionColumns): number => size * 21 + owner.length * 5

class TransactionParser {
  private readonly names: MicroOperations
  private readonly kind: Uint8Array
  private readonly owner: Int32Array
  private readonly written: number
  private readonly encodedInitials: EncodedInitialValues
  /**
   * The columns of the same names in `MicroOperations`. They are copied if `encodeListsAsScalars` has to change them.
   */
  private value: Int32Array
  private length: Int32Array

  constructor(
    private readonly history: History,
    type: DataType,
    private readonly initials: InitialValues,
    private readonly deletes: boolean,
  ) {
    const { f, used, fs } = history.columns.value.transactions
    this.names = history.columns.value.transactions
    this.written = type === 'list-append' ? APPEND : WRITE
    this.encodedInitials = encodeInitialValues(this.names, type, initials)
    const kindOf = Uint8Array.from(fs, (name) => getOwnValue(kinds, name) ?? OTHER)
    this.kind = new Uint8Array(used)
    for (let at = 0; at < used; at++) this.kind[at] = kindOf[f[at]!]!
    this.owner = new Int32Array(used).fill(NONE)
    this.value = this.names.value
    this.length = this.names.length
    this.encodeListsAsScalars(type)
  }

  /** Assigns a scalar code to each list that is used as a single value: an appended element or a register's value. */
  private encodeListsAsScalars(type: DataType): void {
    const { used, lists, elements, value, length } = this.names
    for (let at = 0; at < used; at++) {
      if (length[at] === SCALAR || (type === 'list-append' && this.kind[at] === READ)) continue
      if (this.value === value) {
        this.value = value.slice()
        this.length = length.slice()
      }
      this.value[at] = elements.code(lists.values(value[at]!, length[at]!))
      this.length[at] = SCALAR
    }
  }

  read(): TransactionColumns {
    const { history, names, kind, owner, value, length } = this
    const { type, process, partner } = history.columns
    let size = 0
    for (let at = 0; at < history.length; at++) if (type[at] === INVOKE && process[at] !== NEMESIS) size++
    const columns = {
      invoked: new Int32Array(size),
      completed: new Int32Array(size),
      process: new Int32Array(size),
      outcome: new Uint8Array(size),
      first: new Int32Array(size),
      end: new Int32Array(size),
    }
    for (let at = 0, transaction = 0; at < history.length; at++) {
      if (type[at] !== INVOKE || process[at] === NEMESIS) continue
      const completion = partner[at]!
      const outcome = completion === NONE ? INFO : type[completion]!
      columns.invoked[transaction] = at
      columns.completed[transaction] = completion
      columns.process[transaction] = process[at]!
      columns.outcome[transaction] = outcome
      this.addTransaction(columns, transaction, at, outcome === OK ? completion : at)
      transaction++
    }
    const { key, keys } = names
    const { initials, encodedInitials } = this
    const microColumns = { kind, key, value, length, owner, keys: keys.length, names }
    return { history, size, ...columns, ...microColumns, initials, encodedInitials }
  }

  private addTransaction(
    columns: { readonly first: Int32Array; readonly end: Int32Array },
    transaction: number,
    invoked: number,
    valueEvent: number,
  ): void {
    const { f, key, value } = this.history.columns
    // A list of micro-operations is a transaction, whatever the operation's `f` is.
    if (this.history.fs[f[invoked]!] !== 'txn' && value.kind[valueEvent] !== TRANSACTION)
      throw unexpectedOperationError(this.history, invoked, '"txn"')
    if (key[invoked] !== NONE) throw this.error(invoked, 'it has a key: expected keys in the micro-operations alone')
    const number = this.transaction(valueEvent)
    const first = number === NONE ? 0 : this.names.first(number)
    const end = number === NONE ? 0 : this.names.end(number)
    columns.first[transaction] = first
    columns.end[transaction] = end
    for (let at = first; at < end; at++) {
      this.owner[at] = transaction
      this.checkMicroOperation(at, valueEvent, valueEvent !== invoked)
    }
    if (valueEvent !== invoked) this.checkMatchesInvocation(invoked, valueEvent, first, end)
  }

  /** The transaction's number in the value column, or NONE if it has no micro-operations. */
  private transaction(position: number): number {
    const { value } = this.history.columns
    if (value.kind[position] === TRANSACTION) return value.code[position]!
    const found = value.at(position)
    if (Array.isArray(found) && found.length === 0) return NONE
    throw this.error(
      position,
      `value ${formatTruncated(found)}: expected micro-operations [f, key, value], a key being a text or a number`,
    )
  }

  /** @param isCommitted whether the transaction is ok, so that its reads have values */
  private checkMicroOperation(at: number, position: number, isCommitted: boolean): void {
    const kind = this.kind[at]!
    const { length, value, deletes } = this
    const lists = this.written === APPEND
    const isWellFormed =
      kind === READ
        ? !isCommitted || (lists ? length[at] !== SCALAR || value[at] === NULL_CODE : length[at] === SCALAR)
        : kind === this.written && length[at] === SCALAR && (deletes || value[at] !== NULL_CODE)
    if (isWellFormed && (kind === READ || deletes || !this.repeatsInitialValue(at))) return
    if (isWellFormed)
      throw this.error(
        position,
        `micro-operation ${formatTruncated(this.names.microOperation(at))}: expected another value than the key began with`,
      )
    const expected = lists
      ? '["append", key, value] or ["r", key, list or null]'
      : '["w", key, value] or ["r", key, value or null]'
    const found = formatTruncated(this.names.microOperation(at))
    throw this.error(position, `micro-operation ${found}: expected ${expected}`)
  }

  /** Whether a write repeats the key's initial value or one of its initial elements, which makes reads ambiguous. */
  private repeatsInitialValue(at: number): boolean {
    const { initial, elements } = this.encodedInitials
    const { value } = this
    const { key } = this.names
    return this.written === WRITE
      ? initial[key[at]!] === value[at]
      : elements.get(key[at]!)?.includes(value[at]!) === true
  }

  /** Checks that the completion has the same micro-operations as the invocation, apart from the values read. */
  private checkMatchesInvocation(invoked: number, completed: number, first: number, end: number): void {
    const { value } = this.history.columns
    if (value.kind[invoked] !== TRANSACTION) return
    const { value: code } = this
    const { key } = this.names
    const invokedFirst = this.names.first(value.code[invoked]!)
    let same = end - first === this.names.count(value.code[invoked]!)
    for (let at = first; same && at < end; at++) {
      const other = invokedFirst + at - first
      same =
        this.kind[at] === this.kind[other] &&
        key[at] === key[other] &&
        (this.kind[at] === READ || code[at] === code[other])
    }
    if (!same)
      throw this.error(
        completed,
        `value ${formatTruncated(value.at(completed))}: expected that of its invocation, ${formatTruncated(value.at(invoked))}`,
      )
  }

  private error(position: number, message: string): UnsupportedOperationError {
    return new UnsupportedOperationError(`operation ${this.history.columns.index[position]}: ${message}`)
  }
}

const formatTruncated = (value: unknown): string => truncate(JSON.stringify(value) ?? 'nothing', 60, 57)
