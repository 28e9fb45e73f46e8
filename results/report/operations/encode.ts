/**
 * Encodes a history's client operations as blocks. A block is one line of JSON with its strings, followed by the packed
 * columns. It depends only on earlier blocks, so a truncated report still shows the operations of its complete blocks.
 * `decode.ts` is the inverse.
 */
import {
  OK as COMPLETED,
  FAIL as FAILED,
  type History,
  INVOKE,
  NEMESIS,
} from '../../../checkers/core/history/history.ts'
import { packColumns } from './byte-planes.ts'
import {
  FAIL,
  INFO,
  isCellNumber,
  NONE,
  NOTHING,
  NULL,
  newColumns,
  numberCell,
  OK,
  OPEN,
  textCell,
} from './operations.ts'
import { formatBoundedJson, truncateUntrustedText } from './value-text.ts'

/** The first line of a block. */
export interface BlockHeader {
  readonly length: number
  /** Function and node names. Only the first block lists them. */
  readonly fs: readonly string[]
  readonly nodes: readonly string[]
  /** The strings for values, keys and errors that this block adds to the string table. */
  readonly texts: readonly string[]
}

/** A block ends when it reaches either limit: operations, or characters in its strings. */
const BLOCK_OPERATIONS = 32_768
const BLOCK_CHARACTERS = 2 ** 21

/**
 * Limits on string length, which get tighter as the report grows. Each limit applies until the blocks total
 * `untilBytes`.
 */
const TEXT_LIMITS: readonly (readonly [untilBytes: number, characters: number])[] = [
  [18e6, 4096],
  [25e6, 60],
  [Number.POSITIVE_INFINITY, 24],
]

/** Short strings are deduplicated through a cache, which is cleared when it reaches this many entries. */
const REMEMBERED_TEXTS = 50_000
const REMEMBERED_CHARACTERS = 200

/**
 * Yields the blocks of a history. The consumer passes each block's compressed size to `next`, so that strings can be
 * truncated further as the report grows. O(events).
 */
export function* operationBlocks(history: History): Generator<Uint8Array, void, number | undefined> {
  const writer = new BlockWriter(history)
  const { type, process } = history.columns
  let bytes = 0
  for (let position = 0; position < history.length; position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    writer.add(position, TEXT_LIMITS.find(([until]) => bytes < until)![1])
    if (!writer.isFull) continue
    const block = writer.takeBlock()
    bytes += (yield block) ?? block.length
  }
  if (!writer.isEmpty) yield writer.takeBlock()
}

class BlockWriter {
  private readonly knownTexts = new Map<string, number>()
  private readonly keyCells: number[] = []
  private readonly nodeIds: ReadonlyMap<string, number>
  /** Maps each function of the history to its index among those of the clients. The others belong to faults. */
  private readonly fIds: Int32Array
  private textCount = 0
  private characters = 0
  private texts: string[] = []
  private names: Pick<BlockHeader, 'fs' | 'nodes'>
  /**
   * Delta-encoded, because small numbers compress well: `index` and `from` are relative to the previous operation,
   * `completion` to `index`, `to` to `from` (NONE if the operation never completed), and `output` to `input`.
   */
  private readonly columns = newColumns(BLOCK_OPERATIONS)
  private length = 0
  /** The position of the previous invocation, or NONE at the start of a block. */
  private previous = NONE

  constructor(private readonly history: History) {
    const { f, process } = history.columns
    const isOfClient = new Uint8Array(history.fs.length)
    for (let at = 0; at < history.length; at++) if (process[at] !== NEMESIS) isOfClient[f[at]!] = 1
    const fs = history.fs.filter((_, id) => isOfClient[id] === 1)
    let next = 0
    this.fIds = Int32Array.from(isOfClient, (is) => (is === 1 ? next++ : NONE))
    const nodeNames = [...new Set([...history.nodeNames, ...history.servedBy.names])]
    this.nodeIds = new Map(nodeNames.map((name, id) => [name, id]))
    this.names = { fs: shortNames(fs), nodes: shortNames(nodeNames) }
  }

  get isEmpty(): boolean {
    return this.length === 0
  }

  get isFull(): boolean {
    return this.length >= BLOCK_OPERATIONS || this.characters >= BLOCK_CHARACTERS
  }

  /** Adds the operation that is invoked at `position` in the history. */
  add(position: number, textLimit: number): void {
    const { history, columns, previous } = this
    const { index, time, type, process, f, key, partner, value } = history.columns
    const place = this.length++
    const completion = partner[position]!
    const isOpen = completion === NONE
    columns.index[place] = difference(index, previous, position)
    columns.from[place] = difference(time, previous, position)
    columns.completion[place] = isOpen ? NONE : difference(index, position, completion)
    columns.to[place] = isOpen ? NONE : difference(time, position, completion)
    columns.outcome[place] = outcomeOf(type[completion])
    columns.process[place] = process[position]!
    columns.f[place] = this.fIds[f[position]!]!
    columns.node[place] = this.nodeId(position)
    columns.key[place] = key[position] === NONE ? NOTHING : this.keyCell(key[position]!)
    const input = this.valueCell(value.at(position), textLimit)
    columns.input[place] = input
    columns.output[place] = (isOpen ? NOTHING : this.valueCell(value.at(completion), textLimit)) - input
    const error = isOpen ? undefined : history.error(completion)
    columns.error[place] =
      error === undefined ? NONE : this.textId(truncateUntrustedText(error, Math.min(textLimit, 500)))
    this.previous = position
  }

  takeBlock(): Uint8Array {
    const { length, names, texts } = this
    const header: BlockHeader = { length, ...names, texts }
    const line = Buffer.from(`${JSON.stringify(header)}\n`)
    const block = Buffer.concat([line, packColumns(this.columns, length)])
    this.names = { fs: [], nodes: [] }
    this.texts = []
    this.characters = 0
    this.length = 0
    this.previous = NONE
    return block
  }

  private nodeId(position: number): number {
    const { history, nodeIds } = this
    const completion = history.columns.partner[position]!
    const name = history.servedBy.at(completion) ?? history.nodeName(position) ?? history.nodeName(completion)
    return name === undefined ? NONE : nodeIds.get(name)!
  }

  /**
   * Encodes a key. Keys bypass the bounded string cache and are written exactly once, so equal keys always get equal
   * codes.
   */
  private keyCell(id: number): number {
    const key = this.history.keys[id]!
    this.keyCells[id] ??= isCellNumber(key)
      ? numberCell(key)
      : textCell(this.addText(truncateUntrustedText(String(key), 500)))
    return this.keyCells[id]
  }

  private valueCell(value: unknown, textLimit: number): number {
    if (value === undefined) return NOTHING
    if (value === null) return NULL
    if (isCellNumber(value)) return numberCell(value)
    return textCell(this.textId(formatBoundedJson(value, textLimit)))
  }

  /** Returns a string's ID, reusing an earlier ID where possible. */
  private textId(text: string): number {
    // A write's completion repeats its value, so reuse the last string regardless of length.
    if (text === this.texts.at(-1)) return this.textCount - 1
    if (text.length > REMEMBERED_CHARACTERS) return this.addText(text)
    const known = this.knownTexts.get(text)
    if (known !== undefined) return known
    if (this.knownTexts.size >= REMEMBERED_TEXTS) this.knownTexts.clear()
    const id = this.addText(text)
    this.knownTexts.set(text, id)
    return id
  }

  private addText(text: string): number {
    this.texts.push(text)
    this.characters += text.length
    return this.textCount++
  }
}

const shortNames = (names: readonly string[]): readonly string[] =>
  names.map((name) => truncateUntrustedText(name, 200))

const outcomeOf = (type: number | undefined): number =>
  type === undefined ? OPEN : type === COMPLETED ? OK : type === FAILED ? FAIL : INFO

/** Returns the column's delta between two events, or the absolute value if `from` is NONE. */
const difference = (column: Float64Array, from: number, to: number): number =>
  whole(column[to]!) - (from === NONE ? 0 : whole(column[from]!))

/** Rounds to an integer, because times and indexes of imported histories may be fractional or infinite. */
const whole = (n: number): number => (Number.isFinite(n) ? Math.round(n) : 0)
