/**
 * Copies and compares the states of most models much faster than `js-values.ts`, which must expect any value. Plain
 * data is a tree of ordinary objects and lists, with primitives as its leaves.
 */

type Fields = Record<string, unknown>

/** Lists included. */
const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null

/** An object that occurs twice is not plain, because a copy would make two of it. */
export const isPlainData = (value: unknown, seen = new Set<object>()): boolean => {
  if (!isObject(value)) return typeof value !== 'function' && typeof value !== 'symbol'
  if (seen.has(value) || !isOrdinary(value)) return false
  seen.add(value)
  return Object.values(value).every((inner) => isPlainData(inner, seen))
}

const isOrdinary = (value: object): boolean => {
  if (Object.getOwnPropertySymbols(value).length > 0) return false
  const prototype = Object.getPrototypeOf(value)
  if (!Array.isArray(value)) return prototype === Object.prototype && !Object.hasOwn(value, '__proto__')
  // `includes` also finds a hole, so equal lengths mean that the list has no further properties.
  return prototype === Array.prototype && !value.includes(undefined) && Object.values(value).length === value.length
}

export const copyPlainData = <T>(value: T): T => {
  if (!isObject(value)) return value
  if (Array.isArray(value)) return value.map(copyPlainData) as T
  const copy: Fields = { ...value }
  if (Object.values(copy).some(isObject)) for (const name in copy) copy[name] = copyPlainData(copy[name])
  return copy as T
}

/** Whether any value equals some plain data, also in the order of its fields. */
export const equalsPlainData = (value: unknown, plain: unknown): boolean => {
  if (!isObject(value) || !isObject(plain)) return Object.is(value, plain)
  if (Array.isArray(value) !== Array.isArray(plain) || !isOrdinary(value)) return false
  const areEqual = (some: readonly unknown[], others: readonly unknown[]): boolean =>
    some.length === others.length && some.every((one, at) => equalsPlainData(one, others[at]))
  if (Array.isArray(value)) return areEqual(value, plain as never)
  return areEqual(Object.values(value), Object.values(plain)) && areEqual(Object.keys(value), Object.keys(plain))
}
