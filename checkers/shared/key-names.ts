/**
 * Names for keys of any type, as objects name their fields by strings. Equal keys have equal names whatever the
 * order of their parts, and different keys have different names: the number 1 is named `1`, the string `"1"`.
 */
import type { Key } from '../core/history/history.ts'
import { canonical } from '../core/model.ts'

interface Names<N extends Key> {
  /** The name of a key. O(key) */
  readonly of: (key: unknown) => N
  /** The key that has a name. */
  readonly back: (name: N) => unknown
}

/** What may begin a text that is a JSON value. */
const JSON_VALUE = /^(?:[-\d["{]|(?:true|false|null)$)/

/** @param isName which keys other than texts are their own names */
const naming = <N extends Key>(isName: (key: unknown) => boolean): Names<N> => {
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

/** Names of the fields of an object, which are texts. */
export const fieldNames = naming<string>(() => false)

/** Names of the keys of a history, where numbers are numbers. */
export const keyNames = naming<Key>((key) => typeof key === 'number')

/** The fields that an object may hold a key in: a text that reads as a number has its own name, but not in JSON, which names all by texts. */
export const fieldsOf = (key: unknown): readonly string[] => [fieldNames.of(key), String(key)]
