/**
 * Reads unquoted numbers and dates as Go's YAML parser does. docker compose prints them again to make a variable, so a
 * container gets `1.5` for `1.50`, and `2001-01-02 00:00:00 +0000 UTC` for `2001-01-02`.
 */
import type { ScalarTag } from 'yaml'

/** Returns the number, or Go's text for it if JavaScript would print another one. */
const resolveFloat = (written: string): number | string => {
  const value = Number(written.replaceAll('_', ''))
  if (!Number.isFinite(value)) return written
  if (Object.is(value, -0)) return '-0'
  const [digits, exponent] = value.toExponential().split('e')
  if (Number(exponent) >= -4 && Number(exponent) < 6) return value
  return `${digits}e${exponent![0]}${exponent!.slice(1).padStart(2, '0')}`
}

/** An integer may have underscores, and a leading 0 means octal. With more than 64 bits it is a float. */
export const integerTag: ScalarTag = {
  tag: 'tag:yaml.org,2002:int',
  default: true,
  test: /^[-+]?(\d[\d_]*|0x_*[\da-f][\da-f_]*|0o_*[0-7][0-7_]*|0b_*[01][01_]*)$/i,
  resolve: (written) => {
    const digits = written.replaceAll(/^[-+]|_/g, '')
    if (written === '-0' || /^0\d*[89]\d*$/.test(digits)) return resolveFloat(written)
    const value = BigInt(digits.replace(/^0(?=\d)/, '0o')) * (written.startsWith('-') ? -1n : 1n)
    if (value >= 2n ** 64n || value < -(2n ** 63n)) return /^\d+$/.test(digits) ? resolveFloat(written) : written
    return Number.isSafeInteger(Number(value)) ? Number(value) : value
  },
}

const floatTag: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^(\.\d+(_\d+)*|[-+]\._*\d[\d_]*|[-+]?\d[\d_]*(\.[\d_]*)?)(e[-+]?\d+)?$/i,
  resolve: resolveFloat,
}

const TIMESTAMP = /^(\d{4})-(\d\d?)-(\d\d?)(?:([Tt]| +)(\d\d?):(\d\d?):(\d\d?)(\.\d+)?(Z|[-+]\d\d:\d\d)?)?$/

const timestampTag: ScalarTag = {
  tag: 'tag:yaml.org,2002:timestamp',
  default: true,
  test: TIMESTAMP,
  resolve: (written) => {
    const [, year, month, day, separator = ' ', hour, minute, second, fraction = '', zone] = TIMESTAMP.exec(written)!
    const join = (sign: string, ...parts: readonly (string | undefined)[]): string =>
      parts.map((part = '0') => part.padStart(2, '0')).join(sign)
    const [date, time] = [join('-', year, month, day), join(':', hour, minute, second)]
    const isReal = new Date(`${date}T${time}Z`).toJSON()?.startsWith(date)
    if (!isReal || separator.startsWith(' ') !== (zone === undefined)) return written
    const offset = (zone ?? 'Z').replace(/Z|-00:00/, '+0000').replace(':', '')
    return `${date} ${time}${fraction.slice(0, 10).replace(/\.?0*$/, '')} ${offset} ${offset === '+0000' ? 'UTC' : offset}`
  },
}

export const scalarTags: readonly ScalarTag[] = [integerTag, floatTag, timestampTag]
