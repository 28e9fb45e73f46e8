/**
 * The content that stands for a value. Its size is the option `bytes` plus the value, so that a listing reveals the
 * value too. Every line names the object, the value and its block, so a read notices parts that are missing, out of
 * order, or from another write.
 */
import { DefiniteError, MalformedAnswer } from '../../../harness/index.ts'

const BLOCK_BYTES = 4096
/** Larger values would make objects too large. */
const MAX_VALUE = 10_000_000

/** @throws DefiniteError for a value that has no size */
export const formatContent = (key: string, value: number, bytes: number): string => {
  if (value < 0 || value > MAX_VALUE) throw new DefiniteError(`the value must be from 0 to ${MAX_VALUE}`)
  const size = bytes + value
  const blocks = Array.from({ length: Math.ceil(size / BLOCK_BYTES) }, (_, block) =>
    ''.padEnd(BLOCK_BYTES, `${key} value ${value} block ${block}\n`),
  )
  return blocks.join('').slice(0, size)
}

/** Returns the value of an object of this size. @throws MalformedAnswer */
export const parseSize = (size: number, bytes: number): number => {
  if (size < bytes || size > bytes + MAX_VALUE)
    throw new MalformedAnswer(size, `a size from ${bytes} to ${bytes + MAX_VALUE}`)
  return size - bytes
}

/** Returns the value of an object. @throws MalformedAnswer unless each byte is as one write left it */
export const parseContent = (key: string, content: string, bytes: number): number => {
  const value = parseSize(content.length, bytes)
  const expected = formatContent(key, value, bytes)
  if (content === expected) return value
  let at = 0
  while (content[at] === expected[at]) at++
  const line = expected.lastIndexOf('\n', at - 1) + 1
  throw new MalformedAnswer(
    content.slice(line, at + 40),
    `the content of value ${value}, which differs from byte ${at} on`,
  )
}
