/** Shows bytes of an unknown format as text, much like `strings(1)`. */

import { isUtf8 } from 'node:buffer'
import { truncate } from '../../../../checkers/shared/format.ts'

/** A line of the message log has no room for more. */
const MAX_READ = 8192
const STRINGS = /[ -~]{3,}/g

/**
 * Returns text as one line, and the strings of anything else.
 * @param otherwise stands for bytes that have no strings
 */
export const toPrintableText = (bytes: Buffer, otherwise = `${bytes.length} bytes`): string => {
  const start = bytes.subarray(0, MAX_READ)
  const text = isUtf8(bytes) ? start.toString().replaceAll(/\s+/g, ' ').trim() : undefined
  if (text !== undefined && !/\p{Cc}/u.test(text)) return text
  const strings = start.toString('latin1').match(STRINGS) ?? []
  return strings.filter((one) => /\w\w/.test(one)).join(' · ') || otherwise
}

export const shorten = (text: string, max: number): string => truncate(text, max, max - 1)
