/** Messages as lines of JSON (jepsen-io/maelstrom, doc/protocol.md). */
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import type { Message } from '../../../plugin/program.ts'

/**
 * JavaScript would round a 64-bit integer, and turn 1.0 into 1. Such numbers are kept as strings with this prefix, so
 * that IDs stay distinct and a node receives exactly what was sent.
 */
const EXACT = '#number:'
const MAY_CHANGE = /\d{16}|\.\d*0\b|\d[eE]/
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g
const MARKED = new RegExp(`(?<!\\\\)"${EXACT}([-+.\\deE]+)"`, 'g')

const markNumber = (token: string): string =>
  token[0] === '"' || String(Number(token)) === token ? token : `"${EXACT}${token}"`

/** Parses a line of JSON. @returns the message or, if the line is invalid, a description of what was expected */
export const decodeMessage = (line: string): Message | string => {
  let found: unknown
  try {
    found = JSON.parse(MAY_CHANGE.test(line) ? line.replace(TOKEN, markNumber) : line)
  } catch {
    return 'one JSON object per line; print everything else to standard error'
  }
  const { src, dest, body } = fieldsOf(found) as Partial<Message>
  if (typeof src !== 'string' || typeof dest !== 'string') return 'the texts "src" and "dest"'
  return typeof body === 'object' && body !== null ? { src, dest, body } : 'an object as "body"'
}

export const encodeMessage = (message: Message, id: number): string => {
  const text = JSON.stringify({ id, ...message })
  return `${text.includes(EXACT) ? text.replace(MARKED, '$1') : text}\n`
}
