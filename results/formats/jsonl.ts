/**
 * schism's own format: one JSON event per line, with `type`, `process` and `f`, and optionally `index`, `time`, `key`,
 * `value`, `node`, `servedBy` and `error`. Unknown fields are ignored with a note.
 */

import { tryOr } from '../../checkers/core/try-or.ts'
import { type EventSink, excerpt, type HistoryFormat, type RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'
import { type EventFields, eventFieldNames, toEvent } from './jepsen.ts'
import { JsonLineScanner } from './jsonl-scan.ts'
import { readLines } from './lines.ts'
import { refuseDeepFields, refuseRoundedNumbers } from './rounded-numbers.ts'
import type { ByteSource } from './source.ts'

export const jsonl: HistoryFormat = {
  name: 'jsonl',
  summary: 'JSON lines: {"type", "process", "f", "value", …}, as schism writes them',
  jepsen: false,
  recognises: (head) => /^\s*\{\s*("|\}|$)/.test(head),
  read: (source, sink) => {
    const scan = new JsonLineScanner()
    const event = (line: string): RawEvent | undefined => parseLineSlowly(line, source, sink)
    readLines(source, sink, event, () => {
      while (scan.scan(source.bytes, source.at)) {
        sink.add(scan.event!, source.line)
        source.newline(scan.at - 1)
      }
    })
  },
}

/** The slow path: parses one line with `JSON.parse`. */
const parseLineSlowly = (line: string, source: ByteSource, sink: EventSink): RawEvent | undefined => {
  if (line.trim() === '') return undefined
  const parsed: unknown = tryOr(undefined, () => JSON.parse(line))
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw new FormatError(`found ${excerpt(line)}: expected one JSON object`)
  const map: EventFields = parsed
  refuseRoundedNumbers([map.key, map.value], line)
  refuseDeepFields(map)
  const event = toEvent(map)
  for (const field in parsed) if (!eventFieldNames.has(field)) sink.unknownField(field, source.line)
  return event
}
