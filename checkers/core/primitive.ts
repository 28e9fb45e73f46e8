/** Converts the values of operations to primitives, which checkers compare and print. */

import { formatValue, getTypeTag, isJsValue } from './js-values.ts'

export type Primitive = string | number | boolean | null

/**
 * Converts a JSON value to a primitive, so that `===` compares by content. All checkers use this equality: the order of
 * an object's keys does not matter, lists are compared element by element, and a string never equals a number.
 *
 * A list or an object becomes `MARK` followed by its canonical text. A string that starts with `MARK` is encoded in the
 * same way, so that it cannot collide with them.
 */
export const primitive = (value: unknown): Primitive => {
  if (value === undefined || value === null) return null
  const marked = typeof value === 'object' || (typeof value === 'string' && value[0] === MARK)
  return marked ? MARK + canonical(value) : (value as Primitive)
}

/** Whether a primitive stands for a list or an object. */
export const isComposite = (value: Primitive): value is string => typeof value === 'string' && value[0] === MARK

const MARK = '\u0000'

/** Serializes a value so that equal values have the same text. O(value · log keys) */
export const canonical = (value: unknown): string => {
  if (typeof value === 'bigint') return formatValue(value)
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null'
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`
  const entries = Object.entries(value)
    .filter(([, inner]) => inner !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
  // A `Date` or a `Map` has no entries, and would equal every other one.
  if (entries.length === 0 && getTypeTag(value) !== 'Object') return formatValue(value)
  return `{${entries.map(([key, inner]) => `${JSON.stringify(key)}:${canonical(inner)}`).join()}}`
}

/** Formats a primitive for messages, and abbreviates long ones. */
export const show = (value: Primitive): string => {
  if (value === null) return 'nil'
  if (typeof value !== 'string') return String(value)
  const text = isComposite(value) ? showComposite(value.slice(1)) : JSON.stringify(value)
  return text.length <= 60 ? text : `${text.slice(0, 40)}…${text.slice(-16)}`
}

const showComposite = (text: string): string => {
  const parsed: unknown = text.startsWith('{"$js":"') ? JSON.parse(text) : undefined
  return isJsValue(parsed) ? parsed.$js : text
}

/** Formats a primitive for use in a `Model.opKey`. Strings are quoted, so that 1 and "1" give different texts. */
export const tag = (value: Primitive): string => (typeof value === 'string' ? JSON.stringify(value) : String(value))
