/**
 * Formats a value for the report as JSON, or as a prefix plus the total length if it is too long. A large value is
 * never serialized in full, even in memory.
 */
import { formatCount, formatValue } from '../text.ts'

/** Returns the value's JSON, or a prefix of about `max` characters with a note on the full size. */
export const formatBoundedJson = (value: unknown, max: number): string => {
  if (roomAfter(value, max) < 0) return formatValue(value, max)
  const text = JSON.stringify(value) ?? 'undefined'
  return text.length <= max ? text : formatValue(value, max)
}

/** Truncates an untrusted string, such as an error or a key, and escapes lone surrogates. */
export const truncateUntrustedText = (text: string, max: number): string => {
  const part = text.slice(0, max).replace(/\p{Cs}/gu, (half) => `\\u${half.charCodeAt(0).toString(16)}`)
  return text.length <= max ? part : `${part}… ${formatCount(text.length)} characters`
}

/** Estimates how many of `room` characters remain after the value. Stops early, with a negative result, on overflow. */
const roomAfter = (value: unknown, room: number): number => {
  if (room < 0) return room
  if (typeof value === 'string') return room - value.length
  if (typeof value !== 'object' || value === null) return room - 1
  let left = room - 2
  const fields = Array.isArray(value) ? value.entries() : Object.entries(value)
  for (const [name, item] of fields) {
    if (left < 0) break
    left = roomAfter(item, left - (typeof name === 'string' ? name.length + 3 : 1))
  }
  return left
}
