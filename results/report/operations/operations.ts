/**
 * The page's columnar store of client operations: one typed array per field, and all strings concatenated into one. A
 * million operations take tens of megabytes and leave the garbage collector no objects to trace. An operation's row
 * number in the columns is called its `place`.
 */
import { lowerBound } from '../numbers.ts'

/** Values of the `outcome` column. */
export const OK = 0
export const FAIL = 1
export const INFO = 2
/** The operation never completed, so its outcome is `info`. */
export const OPEN = 3

export const outcomeNames = ['ok', 'fail', 'info', 'info'] as const

/** Stands for an absent node, error or completion. */
export const NONE = -1

/** A value or key encoded as a number: 2n for the integer n, 2i + 1 for the string with ID i, or NOTHING or NULL. */
export type EncodedValue = number
export const NOTHING: EncodedValue = -1
export const NULL: EncodedValue = -3

export const isCellNumber = (value: unknown): value is number =>
  typeof value === 'number' && Number.isInteger(value) && Math.abs(value) <= 2 ** 50
export const numberCell = (n: number): EncodedValue => 2 * n
export const textCell = (id: number): EncodedValue => 2 * id + 1
/** Returns the cell's string ID, or NONE if the cell is not a string. */
export const textIdOf = (cell: EncodedValue): number => (cell > 0 && cell % 2 === 1 ? (cell - 1) / 2 : NONE)

/**
 * Allocates one array per field, with one row per operation in invocation order. Times are in ns since the run began.
 */
export const newColumns = (length: number) => ({
  /** The `index` of the invocation's event in the history. */
  index: new Float64Array(length),
  /** The `index` of the completion's event, or NONE. */
  completion: new Float64Array(length),
  from: new Float64Array(length),
  /** Infinity for an operation that never completed. */
  to: new Float64Array(length),
  outcome: new Uint8Array(length),
  process: new Int32Array(length),
  /** Index into `fs`. */
  f: new Uint16Array(length),
  /** Index into `nodes`, or NONE. */
  node: new Int32Array(length),
  key: new Float64Array(length),
  /** The values of the invocation and of the completion. */
  input: new Float64Array(length),
  output: new Float64Array(length),
  /** A string ID, or NONE. */
  error: new Int32Array(length),
})
export type OperationColumns = Readonly<ReturnType<typeof newColumns>>

/** The string table: string i is `all.slice(starts[i], starts[i + 1])`. */
export interface TextData {
  readonly all: string
  readonly starts: Float64Array<ArrayBuffer>
}

/** The decoded operations, which the worker sends to the page. */
export interface OperationData {
  readonly length: number
  readonly columns: OperationColumns
  readonly fs: readonly string[]
  readonly nodes: readonly string[]
  readonly text: TextData
}

export class Operations {
  readonly length: number
  readonly columns: OperationColumns
  readonly fs: readonly string[]
  readonly nodes: readonly string[]

  constructor(private readonly data: OperationData) {
    ;({ length: this.length, columns: this.columns, fs: this.fs, nodes: this.nodes } = data)
  }

  /** Decodes a value or key to JSON-like text. Returns '' for NOTHING. Keys have no quotation marks. */
  text(cell: EncodedValue): string {
    if (cell === NOTHING) return ''
    if (cell === NULL) return 'null'
    return cell % 2 === 0 ? String(cell / 2) : this.textOf(textIdOf(cell))
  }

  /** Returns the string with this ID; empty for NONE. */
  textOf(id: number): string {
    const { all, starts } = this.data.text
    return id < 0 ? '' : all.slice(starts[id], starts[id + 1])
  }

  /**
   * Decodes one operation; absent strings are empty. The strings come from the tested system and are not yet escaped.
   */
  facts(place: number) {
    const { columns, fs, nodes } = this
    const to = columns.to[place]!
    const completion = columns.completion[place]!
    return {
      index: columns.index[place]!,
      completion: completion === NONE ? undefined : completion,
      from: columns.from[place]!,
      to: to === Number.POSITIVE_INFINITY ? undefined : to,
      outcome: outcomeNames[columns.outcome[place]!]!,
      process: columns.process[place]!,
      f: fs[columns.f[place]!]!,
      node: nodes[columns.node[place]!] ?? '',
      key: this.text(columns.key[place]!),
      input: this.text(columns.input[place]!),
      output: this.text(columns.output[place]!),
      error: this.textOf(columns.error[place]!),
    }
  }

  /** Returns the row of the operation whose invocation or completion has this `index`, or NONE. */
  findRow(index: number): number {
    const place = lowerBound(this.columns.index, index)
    if (this.columns.index[place] === index) return place
    return index < 0 ? NONE : this.columns.completion.indexOf(index)
  }
}

/** Returns a mask of the strings that contain the query, ignoring case. O(characters). */
export const findTexts = ({ all, starts }: TextData, query: string): Uint8Array<ArrayBuffer> => {
  const found = new Uint8Array(starts.length - 1)
  const wanted = query.toLowerCase()
  if (wanted === '') return found
  for (let id = 0; id < found.length; id++)
    if (
      all
        .slice(starts[id], starts[id + 1])
        .toLowerCase()
        .includes(wanted)
    )
      found[id] = 1
  return found
}
