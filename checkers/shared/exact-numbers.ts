/**
 * Compares numbers that a double cannot represent exactly. Histories record them as digit strings, which must be
 * compared numerically.
 */

/** Only integers outside the safe range are bigints, so equal numbers always compare equal with `===`. */
export type ExactNumber = number | bigint

/** Parses a number or an integer string without losing precision; undefined for anything else. */
export const parseExactNumber = (value: unknown): ExactNumber | undefined => {
  const isInteger = typeof value === 'string' ? /^-?\d+$/.test(value) : Number.isInteger(value)
  if (!isInteger) return typeof value === 'number' ? value : undefined
  return Number.isSafeInteger(Number(value)) ? Number(value) : BigInt(value as string | number)
}

/**
 * Compares numbers and decimal strings of any length numerically, and other strings lexicographically. Returns a
 * negative number, 0 or a positive number. A number and a non-numeric string compare as equal.
 */
export const compareNumbers = (a: unknown, b: unknown): number => {
  if (typeof a === 'number' && typeof b === 'number') return a - b
  const [one, other] = [parseDecimal(a), parseDecimal(b)]
  if (one === undefined || other === undefined) return typeof a === typeof b ? compare(a, b) : 0
  const places = Math.max(one.places, other.places)
  const scaled = ({ digits, places: own }: Decimal): bigint => digits * 10n ** BigInt(places - own)
  return compare(scaled(one), scaled(other))
}

const compare = (a: unknown, b: unknown): number =>
  (a as bigint) < (b as bigint) ? -1 : (a as bigint) > (b as bigint) ? 1 : 0

interface Decimal {
  readonly digits: bigint
  /** The number of digits after the decimal point. */
  readonly places: number
}

const parseDecimal = (value: unknown): Decimal | undefined => {
  const found = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,3}))?$/.exec(String(value))
  if (found === null) return undefined
  const [, integerPart, fraction = '', exponent = '0'] = found
  return { digits: BigInt(`${integerPart}${fraction}`), places: fraction.length - Number(exponent) }
}
