/**
 * Writes histories as JSON lines, or as Jepsen's EDN for Knossos, Elle and similar tools. Reading the output gives the
 * same history, with two exceptions (see `docs/reference/history-format.md`): nemesis events lose their key in EDN, and
 * the reader needs the option `independent` if the values alone do not reveal the keys.
 */

import { type History, type HistoryEvent, INVOKE, NEMESIS, NONE } from '../../checkers/core/history/history.ts'
import { fieldNames, keyNames } from '../../checkers/shared/key-names.ts'
import { FormatError } from './format-error.ts'

/** Writers by format name. Each yields the text of a history in chunks. */
export const historyWriters = {
  edn: (history: History): Iterable<string> => writeEdn(history),
  jsonl: (history: History): Iterable<string> => toChunks(history, jsonLine),
} as const

export type WriterName = keyof typeof historyWriters

const jsonLine = (event: HistoryEvent): string => {
  const key = event.key === undefined ? {} : { key: keyNames.back(event.key) }
  return `${JSON.stringify({ ...event, ...key, value: event.value ?? null })}\n`
}

/** @throws FormatError if only some operations have keys, which EDN cannot express */
const writeEdn = (history: History): Iterable<string> => {
  const keyed = hasKeys(history)
  return toChunks(history, keyed ? (event) => ednLine(event, pairOf(event)) : ednLine)
}

/** Joins lines into chunks that are large enough to write efficiently. */
function* toChunks(history: History, lineOf: (event: HistoryEvent) => string): Generator<string, void, undefined> {
  let text = ''
  for (const event of history) {
    text += lineOf(event)
    if (text.length < CHUNK_LENGTH) continue
    yield text
    text = ''
  }
  if (text !== '') yield text
}

const CHUNK_LENGTH = 1 << 16

/** Whether the clients' events have keys. */
const hasKeys = ({ columns, length }: History): boolean => {
  const { process, key, index, type } = columns
  let first: boolean | undefined
  for (let position = 0; position < length; position++) {
    if (process[position] === NEMESIS) continue
    const keyed = key[position] !== NONE
    first ??= keyed
    if (keyed !== first)
      throw new FormatError(
        `operation ${index[position]} (${type[position] === INVOKE ? 'invoked' : 'completed'}) ` +
          `has ${keyed ? 'a' : 'no'} key, unlike those before: in EDN all have keys or none`,
      )
  }
  return first === true
}

/** Wraps a client's value in a [key value] pair, as `jepsen.independent` does. */
const pairOf = (event: HistoryEvent): unknown =>
  event.process === 'nemesis' ? event.value : [keyNames.back(event.key!), event.value]

const ednLine = (event: HistoryEvent, value: unknown = event.value): string => {
  const { index, time, type, process, f, node, servedBy, error } = event
  const more =
    (node === undefined ? '' : `, :node ${JSON.stringify(node)}`) +
    (servedBy === undefined ? '' : `, :servedBy ${JSON.stringify(servedBy)}`) +
    (error === undefined ? '' : `, :error ${formatEdn(error)}`)
  const who = process === 'nemesis' ? ':nemesis' : process
  return (
    `{:index ${index}, :time ${number(time)}, :type :${type}, :process ${who}, ` +
    `:f ${formatName(f)}, :value ${formatEdn(value)}${more}}\n`
  )
}

/** Writes a name as a keyword if every EDN reader accepts it as one, and as a string otherwise. */
const formatName = (name: string): string => (/^[A-Za-z][\w.*+!?<>=-]*$/.test(name) ? `:${name}` : JSON.stringify(name))

/** Writes a JSON value as EDN. Field names become strings, unless they encode a key of another type. */
const formatEdn = (value: unknown): string => {
  if (value === null || value === undefined) return 'nil'
  if (typeof value === 'number') return number(value)
  if (Array.isArray(value)) return `[${value.map(formatEdn).join(' ')}]`
  if (typeof value !== 'object') return JSON.stringify(value)
  const entries = Object.entries(value).map(([name, part]) => `${formatEdn(fieldNames.back(name))} ${formatEdn(part)}`)
  return `{${entries.join(', ')}}`
}

/** Integers beyond 2^53 may have been rounded, so they are written as doubles. */
const number = (value: number): string =>
  Number.isInteger(value) && !Number.isSafeInteger(value) && !String(value).includes('e') ? `${value}.0` : String(value)
