/**
 * Reads elle-cli's format: one JSON array with an object per event, using Jepsen's field names. The objects are parsed
 * one at a time, so the file need not fit into a string.
 */

import type { EventSink, HistoryFormat, RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'
import { type EventFields, eventFieldNames, toEvent } from './jepsen.ts'
import { refuseDeepFields, refuseRoundedNumbers } from './rounded-numbers.ts'
import { toByte } from './scan.ts'
import type { ByteSource } from './source.ts'

export const json: HistoryFormat = {
  name: 'json',
  summary: 'one JSON array of objects {"type", "process", "f", "value", …}, as elle-cli takes them',
  jepsen: true,
  recognises: (head) => /^\s*\[\s*(\{\s*("|\}|$)|\]|$)/.test(head),
  read: (source, sink) => readArray(source, sink),
}

const NEWLINE = 10
const QUOTE = toByte('"')
const BACKSLASH = toByte('\\')
const COMMA = toByte(',')
const OPEN_ARRAY = toByte('[')
const CLOSE_ARRAY = toByte(']')
const OPEN_OBJECT = toByte('{')
const CLOSE_OBJECT = toByte('}')

const readArray = (source: ByteSource, sink: EventSink): void => {
  expect(source, OPEN_ARRAY, '[')
  while (next(source) !== CLOSE_ARRAY) {
    if (next(source) !== OPEN_OBJECT) throw unexpected(source, 'an object')
    const end = objectEnd(source)
    const { line } = source
    const map = objectOf(source, end)
    source.advance(end)
    sink.add(map.event, line)
    for (const name of map.unknownFields) sink.unknownField(name, line)
    if (next(source) === CLOSE_ARRAY) break
    expect(source, COMMA, ', or ]')
    if (next(source) === CLOSE_ARRAY) throw unexpected(source, 'an object')
  }
  expect(source, CLOSE_ARRAY, ']')
  if (next(source) !== undefined) throw unexpected(source, 'the end of the file')
}

/** Skips white space and returns the next byte; undefined at the end of the file. */
const next = (source: ByteSource): number | undefined => {
  for (;;) {
    const one = source.bytes[source.at]!
    if (one === NEWLINE) source.newline(source.at)
    else if (one === 32 || one === 9 || one === 13) source.at++
    else if (source.at < source.end) return one
    else if (!source.readMore()) return undefined
  }
}

const expect = (source: ByteSource, one: number, expected: string): void => {
  if (next(source) !== one) throw unexpected(source, expected)
  source.at++
}

const unexpected = (source: ByteSource, expected: string): FormatError =>
  source.error(source.at, `found ${source.excerptAt(source.at)}: expected ${expected}`)

/** The offset after the object that begins at the source's position. */
const objectEnd = (source: ByteSource): number => {
  for (;;) {
    const end = bracketsEnd(source.bytes, source.at, source.end)
    if (end > 0) return end
    if (!source.readMore())
      throw source.error(source.at, `${source.excerptAt(source.at)} is never closed: expected an object`)
  }
}

/** The offset after the bracket that closes the one at `from`; 0 if the buffer ends first. */
const bracketsEnd = (bytes: Buffer, from: number, end: number): number => {
  let depth = 0
  for (let at = from; at < end; at++)
    switch (bytes[at]) {
      case QUOTE:
        at = stringEnd(bytes, at, end)
        break
      case OPEN_OBJECT:
      case OPEN_ARRAY:
        depth++
        break
      case CLOSE_OBJECT:
      case CLOSE_ARRAY:
        if (--depth === 0) return at + 1
    }
  return 0
}

/** The offset of the quote that closes the string at `from`; at least `end` if the buffer ends first. */
const stringEnd = (bytes: Buffer, from: number, end: number): number => {
  let at = from + 1
  while (at < end && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1
  return at
}

const objectOf = (
  source: ByteSource,
  end: number,
): { readonly event: RawEvent; readonly unknownFields: readonly string[] } => {
  const text = source.text(source.at, end)
  try {
    const map = JSON.parse(text) as Record<string, unknown>
    refuseRoundedNumbers([map.key, map.value, map.error], text)
    refuseDeepFields(map)
    const unknownFields = Object.keys(map).filter((name) => !eventFieldNames.has(name))
    return { event: toEvent(withoutColons(map)), unknownFields }
  } catch (error) {
    if (error instanceof FormatError) throw source.error(source.at, error.message)
    const at = /position (\d+)/.exec((error as Error).message)
    const before = at === null ? '' : text.slice(0, Number(at[1]))
    const place = source.at + Buffer.byteLength(before)
    throw source.error(place, `found ${source.excerptAt(place)}: expected a JSON object`)
  }
}

/** Strips the leading colon from `type`, `process` and `f`. Some tools keep it when they convert keywords to JSON. */
const withoutColons = (map: Record<string, unknown>): EventFields => {
  for (const name of ['type', 'process', 'f']) {
    const value = map[name]
    if (typeof value === 'string' && value.startsWith(':')) map[name] = value.slice(1)
  }
  return map
}
