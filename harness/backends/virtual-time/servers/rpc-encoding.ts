/**
 * Writes a message of `Rpc` as one line of ASCII: a record separator, then JSON (RFC 7464).
 *
 * Equal values must give equal bytes, because the bytes are an input of the clients' process. One more byte moves its
 * next garbage collection, and with that the schedule of the whole run. `v8.serialize` does not promise this. It writes
 * an integer as a double if V8 stores it so, which depends on when the optimizing compiler has finished, in real time.
 *
 * JSON alone would turn the malformed answers that schism must report, such as NaN, into well-formed ones. So
 * `v8.serialize` still writes the values that JSON lacks.
 */
import { deserialize, serialize } from 'node:v8'

/** Tells a message from what a driver prints. */
export const MESSAGE_PREFIX = '\x1e'
/** The only key of an object that stands for a value that JSON lacks. */
const SERIALIZED = '$v8'

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value))

const isJsonScalar = (value: unknown): boolean =>
  value === null ||
  typeof value === 'string' ||
  typeof value === 'boolean' ||
  (Number.isFinite(value) && !Object.is(value, -0))

const mapValues = (record: object, change: (value: unknown) => unknown): object =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]))

const toJson = (value: unknown): unknown => {
  if (isJsonScalar(value)) return value
  if (Array.isArray(value)) return Array.from(value, toJson)
  if (isRecord(value) && !(SERIALIZED in value)) return mapValues(value, toJson)
  return { [SERIALIZED]: serialize(value).toString('base64') }
}

const fromJson = (json: unknown): unknown => {
  if (Array.isArray(json)) return json.map(fromJson)
  if (!isRecord(json)) return json
  const serialized = json[SERIALIZED]
  return typeof serialized === 'string' ? deserialize(Buffer.from(serialized, 'base64')) : mapValues(json, fromJson)
}

/** A pipe may split a character of several bytes. */
const escapeNonAscii = (json: string): string =>
  json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** @throws Error if the message contains something that is not data, such as a function or a cycle */
export const encodeLine = (message: unknown): string =>
  `${MESSAGE_PREFIX}${escapeNonAscii(JSON.stringify(toJson(message)))}\n`

export const decodeLine = (line: string): unknown => fromJson(JSON.parse(line.slice(MESSAGE_PREFIX.length)))
