/**
 * Reads operations as Jepsen logs them, one per line: PROCESS, TYPE, F, VALUE and optionally ERROR, separated by tabs.
 * `history.txt` has only such lines. In `jepsen.log` and in console output, they follow a timestamp and a logger name,
 * and are mixed with other lines. The events get no times. Porcupine's etcd logs have the same format.
 */
import { EdnParser, INCOMPLETE_FORM } from './edn-parser.ts'
import { excerpt, type RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'
import { toEvent } from './jepsen.ts'
import { lineFormat } from './lines.ts'
import { ByteSource } from './source.ts'

/** `OPERATION` matches a line up to its value. A line that matches only `PROCESS` is a malformed operation. */
const OPERATION = /^(?:.*?[\s:])?(\d+|:[\w-]+)\s+:(invoke|ok|fail|info)\s+(?::(\S+)|nil)\s+(?=\S)/
const PROCESS = /^(?:\d+|:nemesis)\t/

const event = (line: string): RawEvent | undefined => {
  const match = OPERATION.exec(line)
  if (match === null) {
    if (PROCESS.test(line)) throw new FormatError(`found ${excerpt(line)}: expected PROCESS, :TYPE, :F and VALUE`)
    return undefined
  }
  const [before, process, type, f] = match
  const { value, error } = valueAndError(line.slice(before.length), type === 'ok')
  return toEvent({
    process: process!.startsWith(':') ? process!.slice(1) : Number(process),
    type,
    f,
    value,
    error,
  })
}

/**
 * Matches `nil`, a small integer or a pair of integers. Most values have these forms, and can skip the slower EDN
 * parser.
 */
const PLAIN_VALUE = /^(?:nil|0|[1-9]\d{0,8}|\[(?:0|[1-9]\d{0,8}) (?:0|[1-9]\d{0,8})\])$/

/** Parses a value and the error after it. An operation that is not ok may have its error in place of the value. */
const valueAndError = (text: string, ok: boolean): { readonly value: unknown; readonly error?: string } => {
  if (PLAIN_VALUE.test(text)) return { value: text === 'nil' ? null : JSON.parse(text.replace(' ', ',')) }
  parser.begin(sourceOf(`${text}\n`))
  let value: unknown
  try {
    value = parser.value()
  } catch (error) {
    if (error !== INCOMPLETE_FORM && !(error instanceof FormatError)) throw error
    throw new FormatError(`value ${excerpt(text)}: expected one that Clojure reads`)
  }
  if (!ok && text.startsWith(':')) return { value: null, error: String(value) }
  const rest = Buffer.from(text).toString('utf8', parser.at).trim()
  return rest === '' ? { value } : { value, error: rest.replace(/^:/, '') }
}

const parser = new EdnParser()

const sourceOf = (text: string): ByteSource =>
  new ByteSource('', (buffer, from) => buffer.write(text, from), Buffer.byteLength(text) + 2)

export const jepsenLog = lineFormat({
  name: 'jepsen-log',
  summary: "Jepsen's history.txt or jepsen.log: lines of PROCESS, :TYPE, :F and VALUE",
  jepsen: true,
  recognises: (head) => head.split('\n').some((line) => OPERATION.test(line)),
  event,
})

export const porcupineEtcd = lineFormat({
  name: 'porcupine-etcd',
  summary: "Porcupine's etcd logs: INFO lines of jepsen.util, one register",
  jepsen: false,
  recognises: (head) => /^INFO\s+jepsen\.util\s+-\s+\d+\s+:(invoke|ok|fail|info)\s/m.test(head),
  event,
})
