/**
 * Converts events from Jepsen and related tools to ours, in any notation: handles missing fields and their different
 * names.
 */
import type { Key, OpType, Process } from '../../checkers/core/history/history.ts'
import { keyNames } from '../../checkers/shared/key-names.ts'
import { excerpt, type RawEvent } from './format.ts'
import { FormatError } from './format-error.ts'

/** The fields that readers use. Absent fields are undefined. */
export interface EventFields {
  index?: unknown
  time?: unknown
  type?: unknown
  process?: unknown
  f?: unknown
  key?: unknown
  value?: unknown
  node?: unknown
  servedBy?: unknown
  error?: unknown
  exception?: unknown
  'seek-to-beginning?'?: unknown
  'rebalance-log'?: unknown
}

export const eventFieldNames: ReadonlySet<string> = new Set([
  'index',
  'time',
  'type',
  'process',
  'f',
  'key',
  'value',
  'node',
  'servedBy',
  'error',
  'exception',
  'seek-to-beginning?',
  'rebalance-log',
])

/** The tag of an explicit [key value] pair. */
const TUPLE = '#jepsen.independent/tuple'

/** What other tools call the value of a completion. Without it, a read would count as having returned null. */
const RESULT_NAMES = ['result', 'output', 'return', 'response', 'val']

/** Converts a parsed map to an event. @throws FormatError naming the first invalid field */
export const toEvent = (map: EventFields): RawEvent => {
  const type = parseType(map.type)
  const other = type === 'ok' && !('value' in map) && RESULT_NAMES.find((name) => name in map)
  if (other) throw new FormatError(`found "${other}" and no "value": expected the result in "value"`)
  const pair = tupleOf(map.value)
  const key = pair?.[0] ?? (isPresent(map.key) ? keyNames.of(map.key) : undefined)
  const { index, node, servedBy, error = map.exception } = map
  // Elle's histories, which contain only transactions, may omit `:f :txn`.
  const f = map.f ?? (isTransaction(map.value) ? 'txn' : undefined)
  if (typeof f !== 'string' || f === '') throw fieldError('f', f, 'the name of an operation')
  if (isPresent(index) && !isNonNegativeInteger(index)) throw fieldError('index', index, 'a whole number')
  const event: { -readonly [K in keyof RawEvent]: RawEvent[K] } = {
    type,
    process: isPresent(map.process) ? parseProcess(map.process, type) : undefined,
    f,
    value: pair === undefined ? withLogFields(map) : pair[1],
  }
  if (isPresent(index)) event.index = index as number
  if (isPresent(map.time)) event.time = parseTime(map.time)
  if (key !== undefined) event.key = key
  if (isPresent(node)) event.node = text(node)
  if (isPresent(servedBy)) event.servedBy = text(servedBy)
  // `:error nil` is still an error: the system did not answer, so the failure must not count as an observation.
  if (error !== undefined) event.error = text(error ?? 'nil')
  return event
}

/**
 * Jepsen's Kafka tests record seeks and rebalances in extra fields. Moves them into the value, for the `log` checker.
 */
const withLogFields = (map: EventFields): unknown => {
  const { value = null, 'rebalance-log': rebalances } = map
  if (!Array.isArray(value)) return value
  if (map.f === 'assign' && map['seek-to-beginning?'] === true)
    return value.map((partition) => [partition, 'beginning'])
  if (!Array.isArray(rebalances) || !isTransaction(value)) return value
  const partitions = rebalances.flatMap((one: { readonly keys?: unknown } | null) =>
    Array.isArray(one?.keys) ? one.keys : [],
  )
  return partitions.length === 0 ? value : [...value, ['rebalance', partitions]]
}

/** Whether a value is a list of micro-operations [f key value]. */
const isTransaction = (value: unknown): boolean =>
  Array.isArray(value) && value.length > 0 && value.every((step) => Array.isArray(step) && typeof step[0] === 'string')

const isPresent = (value: unknown): boolean => value !== undefined && value !== null

const isNonNegativeInteger = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0

const text = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value))

const parseType = (type: unknown): OpType => {
  if (type === 'invoke' || type === 'ok' || type === 'fail' || type === 'info') return type
  throw fieldError('type', type, 'invoke, ok, fail or info')
}

/** Parses an event's time. It may be a string, because nanoseconds since 1970 exceed 2^53. */
const parseTime = (time: unknown): number => {
  const number = typeof time === 'string' && /^\d+$/.test(time) ? Number(time) : time
  if (typeof number === 'number' && Number.isFinite(number)) return number
  throw fieldError('time', time, 'nanoseconds')
}

/**
 * Parses a process ID. An integer is a client. `nemesis` is the nemesis, and so is any other name on an `info` event.
 */
const parseProcess = (process: unknown, type: OpType): Process => {
  if (isNonNegativeInteger(process) && (process as number) < 2 ** 31) return process as number
  if (typeof process === 'string' && (type === 'info' || process === 'nemesis')) return 'nemesis'
  throw fieldError('process', process, 'a whole number or nemesis')
}

const tupleOf = (value: unknown): readonly [Key, unknown] | undefined => {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, TUPLE)) return undefined
  const pair = splitKeyValue((value as Record<string, unknown>)[TUPLE])
  if (pair !== undefined) return pair
  throw new FormatError(`${excerpt(value)}: expected a key and a value`)
}

/** Whether a value could be a `jepsen.independent` tuple, which prints as a plain vector. The key may have any type. */
export const isPair = (value: unknown): value is readonly [key: unknown, value: unknown] =>
  Array.isArray(value) && value.length === 2

/** Splits a `jepsen.independent` tuple into the key's canonical name and the value. */
export const splitKeyValue = (value: unknown): readonly [Key, unknown] | undefined =>
  isPair(value) ? [keyNames.of(value[0]), value[1]] : undefined

/** The error for a missing or invalid field. */
export const fieldError = (field: string, found: unknown, expected: string): FormatError =>
  new FormatError(
    found === undefined || found === null
      ? `no field "${field}": expected ${expected}`
      : `field "${field}" is ${excerpt(found)}: expected ${expected}`,
  )
