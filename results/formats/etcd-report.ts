/**
 * The reports of etcd's robustness tests (`tests/robustness` in its repository): a folder `client-N` for each client,
 * with `operations.json` and `watch.json`. Each file is a sequence of JSON objects. Requests and responses become the
 * values of events as they are, without their empty fields. The checker `etcd-report` knows what they mean.
 */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { withFileError } from '../store.ts'
import { decodeText } from '../utf8.ts'
import { type FolderFormat, readWholeFile } from './folder-format.ts'
import { excerpt, type RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'
import { parseExactJson } from './rounded-numbers.ts'

const isClient = (name: string): boolean => /^client-\d+$/.test(name)

export const etcdReport: FolderFormat = {
  name: 'etcd-report',
  summary: "etcd's client-N/operations.json and client-N/watch.json",
  recognises: (names) => names.some(isClient),
  recognisesFile: (head) => /^\{\s*("ClientId":\s*\d+,\s*"Input"|"Request":\s*\{\s*"Key")/.test(head),
  read: (folder, sink) => {
    const clients = readdirSync(folder)
      .filter(isClient)
      .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    const read = (file: string) => clients.flatMap((name) => readObjects(join(folder, name, file)))
    const events = toEvents(read('operations.json').map(readOperation))
    const time = events.at(-1)?.time ?? 0
    const free = events.reduce((most, { process }) => Math.max(most, process), -1) + 1
    // Record each watch as one operation after all others. A watch may lag behind, so its times prove nothing.
    for (const [nth, { fields }] of read('watch.json').entries()) {
      const common = { process: free + nth, f: 'watch', time }
      events.push({ ...common, type: 'invoke', value: { Request: fields.Request ?? {} } })
      events.push({ ...common, type: 'ok', value: { Responses: fields.Responses ?? [] } })
    }
    for (const event of events) sink.add(event, 0)
  },
}

type Fields = Readonly<Record<string, unknown>>
type TimedEvent = RawEvent & { readonly process: number; readonly time: number }

interface Found {
  readonly place: string
  readonly fields: Fields
}

interface Operation {
  readonly place: string
  readonly stream: number
  readonly from: number
  readonly to: number
  readonly request: Fields & { readonly Type: string }
  readonly response: Fields
}

/**
 * Reads a file of JSON objects. A missing file counts as empty, because etcd omits files that would have no entries.
 */
const readObjects = (path: string): Found[] => {
  if (!existsSync(path)) return []
  const bytes = readWholeFile(path)
  let line = 1
  // Split at each `{` in the first column. Only top-level objects begin there, whether or not the file is indented.
  return withFileError(path, 'cannot be read', () => decodeText(bytes))
    .split(/^(?=\{)/m)
    .flatMap((text) => {
      const place = `${path}:${line}`
      line += text.split('\n').length - 1
      if (text.trim() === '') return []
      if (text.startsWith('{')) return [{ place, fields: withoutEmptyFields(parseExactJson(text, place)) as Fields }]
      throw new FormatError(`${place}: found ${excerpt(text)}: expected an object`)
    })
}

/**
 * Removes empty fields recursively. Go writes every field of a struct, including fields that a request does not use.
 */
const withoutEmptyFields = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withoutEmptyFields)
  if (typeof value !== 'object' || value === null) return value
  const isUsed = (field: unknown): boolean =>
    Boolean(field) && (typeof field !== 'object' || Object.keys(field!).length > 0)
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, field]) => [name, withoutEmptyFields(field)])
      .filter(([name, field]) => name !== 'toString' && isUsed(field)),
  )
}

const readOperation = ({ place, fields }: Found): Operation => {
  const integer = (name: string, most = Number.MAX_SAFE_INTEGER): number => {
    const value = fields[name] ?? 0
    if (Number.isInteger(value) && Number(value) >= 0 && Number(value) <= most) return Number(value)
    throw new FormatError(`${place}: ${name} is ${excerpt(value)}: expected an integer from 0 to ${most}`)
  }
  const [stream, from, to] = [integer('ClientId', 2 ** 30), integer('Call'), integer('Return')]
  const request = fieldsOf(fields.Input)
  if (typeof request.Type !== 'string')
    throw new FormatError(`${place}: found no Input.Type: expected a request such as range or txn`)
  if (to <= from) throw new FormatError(`${place}: Return is ${to}: expected more than Call, ${from}`)
  return { place, stream, from, to, request: { ...request, Type: request.Type }, response: fieldsOf(fields.Output) }
}

const toEvents = (operations: readonly Operation[]): TimedEvent[] => {
  let free = operations.reduce((most, { stream }) => Math.max(most, stream), -1) + 1
  const streams = new Map<number, { readonly process: number; readonly to: number }>()
  const events = operations
    .toSorted((a, b) => a.from - b.from)
    .flatMap(({ place, stream, from, to, request, response }): TimedEvent[] => {
      const { process, to: before } = streams.get(stream) ?? { process: stream, to: -1 }
      if (from <= before)
        throw new FormatError(
          `${place}: Call is ${from}: expected more than ${before}, the last Return of ClientId ${stream}`,
        )
      const f = request.Type
      const type = response.Error === undefined ? 'ok' : f === 'range' ? 'fail' : 'info'
      streams.set(stream, { process: type === 'info' ? free++ : process, to })
      const outcome = type === 'ok' ? { value: response } : { value: request, error: String(response.Error) }
      return [
        { type: 'invoke', process, f, time: from, value: request },
        { type, process, f, time: to, ...outcome },
      ]
    })
  // Operations that touch at one timestamp may have overlapped, so invocations sort first.
  const turn = ({ type }: TimedEvent): number => (type === 'invoke' ? 0 : 1)
  return events.sort((a, b) => a.time - b.time || turn(a) - turn(b))
}
