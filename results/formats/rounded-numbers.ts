/**
 * Rejects valid JSON that checkers cannot handle. Beyond 2^53, two different numbers may parse as equal, which would
 * give a wrong verdict. Deep nesting overflows the stack.
 */
import { truncate } from '../../checkers/shared/format.ts'
import { repairPrimitiveConversion } from './convertible.ts'
import { FormatError } from './format-error.ts'
import type { EventFields } from './jepsen.ts'

/** Deepest nesting of a value. */
const MAX_DEPTH = 256

/**
 * Returns `values` after checking that parsing rounded none of their numbers. O(their size).
 * @param text the JSON that they were parsed from
 * @throws FormatError if a number was rounded, or a value is nested too deeply
 */
export const refuseRoundedNumbers = <T>(values: T, text: string): T => {
  if (inspect(values, 0))
    for (const [number, whole, fraction] of text.replaceAll(STRING, '""').matchAll(LARGE))
      if (String(Number(whole)) !== whole || (Number(fraction ?? 0) > 0 && isLarge(Number(whole))))
        throw new FormatError(
          `the number ${truncate(number, 60, 57)} is beyond 2^53, where numbers are not kept apart: expected a string`,
        )
  return values
}

/** Parses JSON from programs with 64-bit integers: those beyond 2^53 become strings. @throws FormatError */
export const parseExactJson = (text: string, place: string): unknown => {
  const quoted = text.replaceAll(STRING_OR_LONG, (found) =>
    found.startsWith('"') || !isLarge(Number(found)) ? found : `"${found}"`,
  )
  try {
    return refuseDeepNesting(JSON.parse(quoted))
  } catch (error) {
    throw new FormatError(`${place}: expected JSON: ${(error as Error).message.split('\n')[0]}`)
  }
}

/**
 * Throws a FormatError if a value is nested so deeply that recursive code, such as a schema, could overflow the stack.
 */
export const refuseDeepNesting = <T>(value: T): T => {
  inspect(value, 0)
  return value
}

/** Checks the fields of an event other than its key and its value. @throws FormatError when one is nested too deeply */
export const refuseDeepFields = (map: EventFields): void => {
  const { index, time, type, process, f, node, servedBy, error, exception } = map
  inspect([index, time, type, process, f, node, servedBy, error, exception], 0)
}

/** Matches numbers with 16 or more integer digits, and captures the integer part and the fraction. */
const LARGE = /(?<![\d.])(\d{16,})(?:\.(\d+))?(?![\d.eE])/g
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g

const STRING_OR_LONG = new RegExp(`${STRING.source}|(?<![\\d.])-?\\d{16,}(?![\\d.eE])`, 'g')

const isLarge = (number: number): boolean => Math.abs(number) > Number.MAX_SAFE_INTEGER

/**
 * Checks a value's depth, and calls `repairPrimitiveConversion` on its objects. Returns whether a number may have been
 * rounded.
 */
const inspect = (value: unknown, depth: number): boolean => {
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return isLarge(value)
    throw new FormatError(`found a number beyond ${Number.MAX_VALUE}: expected a string`)
  }
  if (typeof value !== 'object' || value === null) return false
  if (depth === MAX_DEPTH) throw new FormatError(`nested more than ${MAX_DEPTH} deep: expected fewer levels`)
  const parts: readonly unknown[] = Array.isArray(value) ? value : Object.values(repairPrimitiveConversion(value))
  let hasLarge = false
  for (const part of parts) if (inspect(part, depth + 1)) hasLarge = true
  return hasLarge
}
