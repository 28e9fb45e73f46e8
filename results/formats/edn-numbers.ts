/**
 * Numbers as Clojure reads them. Equal numbers give equal values however they are written; one that a double cannot hold
 * becomes text in one form, so that no two numbers are taken for one.
 */

const INTEGER =
  /^([+-]?)(?:0[xX]([\da-fA-F]+)|0([0-7]+)|(\d{1,2})[rR]([\da-zA-Z]+)|(0|[1-9]\d*))N?$/
/** Digits that are neither octal nor decimal. */
const NEITHER = /^[+-]?0\d+N?$/
const RATIO = /^([+-]?\d+)\/(\d+)$/
const DECIMAL = /^([+-]?)0*(\d+?)(?:\.(\d*?)0*)?(?:[eE]([+-]?\d+))?(M?)$/
/** So many digits a double certainly holds. */
const EXACT = 15

/** The number that a token is; undefined when it is none. */
export const parseNumber = (token: string): number | string | undefined => {
  const integer = INTEGER.exec(token)
  if (integer !== null) {
    const [, sign, hexadecimal, octal, radix, digits, decimal] = integer
    const whole =
      hexadecimal !== undefined
        ? parseDigits(hexadecimal, 16)
        : octal !== undefined
          ? parseDigits(octal, 8)
          : digits !== undefined
            ? parseDigits(digits, Number(radix))
            : BigInt(decimal!)
    return whole === undefined ? undefined : toExactValue(sign === '-' ? -whole : whole)
  }
  const ratio = RATIO.exec(token)
  if (ratio !== null) return reduceRatio(BigInt(ratio[1]!), BigInt(ratio[2]!))
  const decimal = DECIMAL.exec(token)
  return decimal === null || NEITHER.test(token) ? undefined : parseDecimal(token, decimal)
}

/** The value of digits; undefined where one is none in the radix. */
const parseDigits = (digits: string, radix: number): bigint | undefined => {
  let whole = 0n
  for (const one of digits) {
    const digit = Number.parseInt(one, 36)
    if (digit >= radix) return undefined
    whole = whole * BigInt(radix) + BigInt(digit)
  }
  return whole
}

export const toExactValue = (whole: bigint): number | string =>
  Number.isSafeInteger(Number(whole)) ? Number(whole) : String(whole)

const reduceRatio = (above: bigint, below: bigint): number | string | undefined => {
  if (below === 0n) return undefined
  let [divisor, rest] = [below, above < 0n ? -above : above]
  while (rest !== 0n) [divisor, rest] = [rest, divisor % rest]
  return below === divisor ? toExactValue(above / divisor) : `${above / divisor}/${below / divisor}`
}

/** A double, or a decimal of any length (`M`), which is a double as well where it is short enough. */
const parseDecimal = (token: string, parts: readonly (string | undefined)[]): number | string => {
  const [, sign, whole, fraction = '', exponent, exact] = parts
  const number = Number.parseFloat(token)
  if (exact === '' || (whole!.length + fraction.length <= EXACT && Number.isFinite(number)))
    return Number.isFinite(number) ? number + 0 : number < 0 ? '##-Inf' : '##Inf'
  const power = exponent === undefined ? '' : `e${Number(exponent)}`
  return `${sign === '-' ? '-' : ''}${whole}${fraction === '' ? '' : `.${fraction}`}${power}`
}
