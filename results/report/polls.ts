/**
 * Formats the polls of Kafka-style logs in proofs. Their values nest so deeply that `formatValue` would elide every
 * message.
 */
import type { Operation } from '../../checkers/core/history/history.ts'
import { formatValue } from './text.ts'

type Logs = Readonly<Record<string, readonly (readonly [offset: number, message: unknown])[]>>

/** Returns a poll's messages by key, or undefined if the value is not a single poll. */
const readPoll = (value: unknown): Logs | undefined => {
  const [f, logs] = Array.isArray(value) && value.length === 1 ? [value[0]].flat() : []
  if (f !== 'poll' || typeof logs !== 'object' || logs === null) return undefined
  const isLog = (log: unknown) => Array.isArray(log) && log.every(Array.isArray)
  return Object.values(logs).every(isLog) ? (logs as Logs) : undefined
}

/** Returns the key that a send wrote to, or the keys for which a poll returned messages. */
const listKeys = ({ invoke, completion }: Operation): readonly string[] => {
  const [f, key] = Array.isArray(invoke.value) ? [invoke.value[0]].flat() : []
  return f === 'send' ? [String(key)] : Object.keys(readPoll(completion?.value) ?? {})
}

/**
 * Removes irrelevant keys from a proof's polls. Keeps only the keys that appear in every send and every non-empty poll.
 */
export const narrowPolls = (operations: readonly Operation[]): readonly Operation[] => {
  const [first = [], ...others] = operations.map(listKeys).filter(({ length }) => length > 0)
  const common = first.filter((key) => others.every((keys) => keys.includes(key)))
  if (common.length === 0) return operations
  return operations.map((one) => {
    if (one.invoke.f === 'assign') return reorderAssignment(one, common)
    const logs = Object.entries(readPoll(one.completion?.value) ?? {})
    if (logs.length <= common.length) return one
    const value = [['poll', Object.fromEntries(logs.filter(([key]) => common.includes(key)))]]
    return { ...one, completion: { ...one.completion!, value } }
  })
}

/** Up to this many messages of a key are shown with their values. */
const FEW = 6

/** Formats offsets as ranges, for example `0-4 6-9`. */
const formatRanges = (offsets: readonly number[]): string =>
  offsets
    .map((offset, at) => {
      if (offsets[at - 1] !== offset - 1) return ` ${formatValue(offset, 20)}`
      return offsets[at + 1] === offset + 1 ? '' : `-${formatValue(offset, 20)}`
    })
    .join('')

/**
 * Formats a poll as [offset, message] pairs (`poll 3 [0, 7] [1, 8]`) or, if there are many, as ranges
 * (`poll 3 offsets 0-4 6-9`). Returns undefined if the value is not a poll.
 */
export const formatPoll = (value: unknown): string | undefined => {
  const logs = readPoll(value)
  if (logs === undefined) return undefined
  const parts = Object.entries(logs).map(([key, messages]) =>
    messages.length > FEW
      ? `${key} offsets${formatRanges(messages.map(([offset]) => offset))}`
      : `${key} ${messages.map((one) => formatValue(one, 48)).join(' ') || '[]'}`,
  )
  return `poll ${parts.join(' · ') || 'nothing'}`
}

type Assignment = readonly (readonly [key: unknown, offset: unknown])[]

const isAssignment = (value: unknown): value is Assignment =>
  Array.isArray(value) && value.length > 0 && value.every((pair) => Array.isArray(pair) && pair.length === 2)

/** Moves the proof's keys to the front of an `assign`, so that truncating its text cannot hide them. */
const reorderAssignment = (operation: Operation, keys: readonly string[]): Operation => {
  const { completion } = operation
  if (completion === undefined || !isAssignment(completion.value)) return operation
  const rank = ([key]: Assignment[number]) => (keys.includes(String(key)) ? 0 : 1)
  const value = completion.value.toSorted((a, b) => rank(a) - rank(b))
  return { ...operation, completion: { ...completion, value } as typeof completion }
}

/** `2 from offset 0 · 9 from offset 4` for an `assign` of keys with their start offsets; undefined for other values. */
export const formatAssignment = (value: unknown): string | undefined =>
  isAssignment(value)
    ? value.map(([key, offset]) => `${formatValue(key, 24)} from offset ${formatValue(offset, 20)}`).join(' · ')
    : undefined
