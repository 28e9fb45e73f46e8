/**
 * Encodes keys of any type as strings, so that they can be object fields. Equal keys get equal names regardless of
 * field order, and different keys get different names: the number 1 becomes `1`, and the string "1" becomes `"1"`, with
 * the quotes.
 */
import type { Key } from '../core/history/history.ts'
import { canonical } from '../core/model.ts'

interface Names<N extends Key> {
  /** The name of a key. O(key) */
  readonly of: (key: unknown) => N
  /** The inverse of `of`. */
  readonly back: (name: N) => unknown
}

/** Matches strings that might parse as JSON. */
const JSON_VALUE = /^(?:[-\d["{]|(?:true|false|null)$)/

/**
 * Creates an encoding of keys as names.
 * @param isName selects the non-string keys that serve as their own names
 */
const createNaming = <N extends Key>(isName: (key: unknown) => boolean): Names<N> => {
  const of = (key: unknown): N =>
    (isName(key) || (typeof key === 'string' && back(key as N) === key) ? key : canonical(key)) as N
  const back = (name: N): unknown => {
    if (typeof name !== 'string' || !JSON_VALUE.test(name)) return name
    try {
      const key: unknown = JSON.parse(name)
      return of(key) === name ? key : name
    } catch {
      return name
    }
  }
  return { of, back }
}

/** Encodes keys as object field names, which must be strings. */
export const fieldNames = createNaming<string>(() => false)

/** Encodes keys as the `key` of history events. Numbers stay numbers. */
export const keyNames = createNaming<Key>((key) => typeof key === 'number')

/**
 * The field names under which an object may store a key. Plain JSON does not distinguish 1 from "1", so `String(key)`
 * counts too.
 */
export const listPossibleFieldNames = (key: unknown): readonly string[] => [fieldNames.of(key), String(key)]
