/**
 * Parses Clojure's number literals. Equal numbers give equal values however they are written. A number that a double
 * cannot hold becomes a canonical string, so that different numbers never compare equal.
 */

const INTEGER = /^([+-]?)(?:0[xX]([\da-fA-F]+)|0([0-7]+)|(\d{1,2})[rR]([\da-zA-Z]+)|(0|[1-9]\d*))N?$/
/** Matches invalid octal numbers such as `08`. It also matches valid ones, so try `INTEGER` first. */
const INVALID_OCTAL = /^[+-]?0\d+N?$/
const RATIO = /^([+-]?\d+)\/(\d+)$/
const DECIMAL = /^([+-]?)0*(\d+?)(?:\.(\d*?)0*)?(?:[eE]([+-]?\d+))?(M?)$/
/** A double always holds this many decimal digits exactly. */
const MAX_EXACT_DIGITS = 15

/** Parses a token as a number; undefined if it is not one. */
export const parseNumber = (token: string): number | string | undefined => {
  const integer = INTEGER.exec(token)
  if (integer !== null) {
    const [, sign, hexadecimal, octal, radix, digits, decimal] = integer
    const integerPart =
      hexadecimal !== undefined
        ? parseDigits(hexadecimal, 16)
        : octal !== undefined
          ? parseDigits(octal, 8)
          : digits !== undefined
            ? parseDigits(digits, Number(radix))
            : BigInt(decimal!)
    return integerPart === undefined ? undefined : toExactValue(sign === '-' ? -integerPart : integerPart)
  }
  const ratio = RATIO.exec(token)
  if (ratio !== null) return reduceRatio(BigInt(ratio[1]!), BigInt(ratio[2]!))
  const decimal = DECIMAL.exec(token)
  return decimal === null || INVALID_OCTAL.test(token) ? undefined : parseDecimal(token, decimal)
}

/** Parses digits in a radix; undefined if a digit is out of range. */
const parseDigits = (digits: string, radix: number): bigint | undefined => {
  let integerPart = 0n
  for (const one of digits) {
    const digit = Number.parseInt(one, 36)
    if (digit >= radix) return undefined
    integerPart = integerPart * BigInt(radix) + BigInt(digit)
  }
  return integerPart
}

export const toExactValue = (integerPart: bigint): number | string =>
  Number.isSafeInteger(Number(integerPart)) ? Number(integerPart) : String(integerPart)

const reduceRatio = (numerator: bigint, denominator: bigint): number | string | undefined => {
  if (denominator === 0n) return undefined
  let [divisor, rest] = [denominator, numerator < 0n ? -numerator : numerator]
  while (rest !== 0n) [divisor, rest] = [rest, divisor % rest]
  return denominator === divisor ? toExactValue(numerator / divisor) : `${numerator / divisor}/${denominator / divisor}`
}

/**
 * Parses a double or a BigDecimal (suffix `M`). A BigDecimal becomes a double if it is short enough, and a string
 * otherwise.
 */
const parseDecimal = (token: string, parts: readonly (string | undefined)[]): number | string => {
  const [, sign, integerPart, fraction = '', exponent, exact] = parts
  const number = Number.parseFloat(token)
  if (exact === '' || (integerPart!.length + fraction.length <= MAX_EXACT_DIGITS && Number.isFinite(number)))
    return Number.isFinite(number) ? number + 0 : number < 0 ? '##-Inf' : '##Inf'
  const power = exponent === undefined ? '' : `e${Number(exponent)}`
  return `${sign === '-' ? '-' : ''}${integerPart}${fraction === '' ? '' : `.${fraction}`}${power}`
}
