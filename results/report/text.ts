/**
 * Formats values, times and numbers for reports. Values come from the tested system and are untrusted. The output is
 * always one printable line of bounded length, so it cannot move a terminal's cursor or hide or reorder adjacent text.
 * It is not HTML-escaped: pages must insert it as text.
 */
import { formatCount, formatSeconds } from '../../checkers/shared/format.ts'

/**
 * Formats a value as JSON-like text of about `max` characters at most. A truncated string or list shows its full size.
 */
export const formatValue = (value: unknown, max = 60): string => {
  if (typeof value === 'string') return quoted(value, max)
  if (Array.isArray(value)) return list(value, max)
  if (typeof value === 'object' && value !== null) return record(value, max)
  return clip(String(value ?? null), max)
}

/** Turns untrusted text (an error, a summary, a name) into one printable line of at most `max` characters. */
export const printableLine = (text: string, max = 500): string => clip(printable(cut(text, max)), max, dropCutWord)

/** A last word that is not the only one. A longer run of letters is data, of which a part is better than none. */
const LAST_WORD = /(?<=[^\p{L}\p{N}_'’])[\p{L}\p{N}_'’]{1,24}$/u

/** Shortens the kept part of a text so that it does not end inside a word. @param rest what follows that part */
export const dropCutWord = (kept: string, rest: string): string =>
  (/^[\p{L}\p{N}_'’]/u.test(rest) ? kept.replace(LAST_WORD, '') : kept).trimEnd()

/** Returns the number of leading spaces, up to 40. */
export const countLeadingSpaces = (text: string): number => /^ {0,40}/.exec(text)![0].length

export { formatCount, formatSeconds }

/** `1 fault`, `6 faults`, `no faults`. */
export const pluralize = (n: number, noun: string, plural = `${noun}s`): string =>
  `${n === 0 ? 'no' : formatCount(n)} ${n === 1 ? noun : plural}`

/** A rate: `0.25`, `2.5`, `1,200`. */
export const formatRate = (n: number): string =>
  n < 10 ? String(Number(n.toPrecision(2))) : formatCount(Math.round(n))

/** Keeps the first lines of a list, and counts the others in one more line: `and 3 more faults`. */
export const keepFirstLines = (lines: readonly string[], max: number, noun: string): readonly string[] =>
  lines.length <= max ? lines : [...lines.slice(0, max), `and ${pluralize(lines.length - max, `more ${noun}`)}`]

/** A duration in ms with three significant digits and its unit: `0.87 ms`, `12.4 ms`, `5.00 s`. */
export const formatDuration = (ms: number): string => {
  if (ms >= 60_000) return `${(ms / 60_000).toFixed(1)} min`
  if (ms >= 1000) return `${(ms / 1000).toPrecision(3)} s`
  return ms >= 100 ? `${Math.round(ms)} ms` : `${ms.toPrecision(ms < 1 ? 2 : 3)} ms`
}

/** `a`, `a and b`, `a, b and c`. */
export const formatList = (items: readonly string[]): string =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`

/** Control, invisible and bidirectional characters, lone surrogates, and line separators. */
const UNPRINTABLE = /[\p{C}\p{Zl}\p{Zp}]/gu

const printable = (text: string): string =>
  text.replace(UNPRINTABLE, (character) => {
    if (character === '\n') return '\\n'
    if (character === '\t') return '\\t'
    if (character === '\r') return '\\r'
    const code = character.codePointAt(0)!.toString(16)
    return code.length > 4 ? `\\u{${code}}` : `\\u${code.padStart(4, '0')}`
  })

/** Takes a prefix without splitting a surrogate pair, so that later steps never scan a huge string. */
const cut = (text: string, max: number): string => {
  const part = text.slice(0, max + 1)
  return text.length > part.length && /[\ud800-\udbff]$/.test(part) ? part.slice(0, -1) : part
}

const clip = (text: string, max: number, trim: typeof dropCutWord = (kept) => kept): string => {
  const characters = [...text]
  return characters.length > max ? `${trim(characters.slice(0, max - 1).join(''), characters[max - 1]!)}…` : text
}

const quoted = (text: string, max: number): string => {
  const size = text.length > max ? `… ${formatCount(text.length)} characters` : ''
  const room = Math.max(8, max - size.length - 2)
  const part = printable(cut(text, room).replaceAll(/["\\]/g, '\\$&'))
  return `"${clip(part, room)}"${size}`
}

/** Formats as many items as fit, followed by the total count if some were omitted. */
const list = (items: readonly unknown[], max: number): string => {
  const parts: string[] = []
  let room = max - 2
  for (const item of items) {
    const part = inner(item, room, max)
    if (part.length + 2 > room - (parts.length + 1 < items.length ? 12 : 0)) break
    parts.push(part)
    room -= part.length + 2
  }
  if (parts.length === items.length) return `[${parts.join(', ')}]`
  return `[${[...parts, '…'].join(', ')}] ${formatCount(items.length)} items`
}

/**
 * Formats a nested value in at most half the width. At the minimum width objects become `…`, which bounds the
 * recursion.
 */
const inner = (item: unknown, room: number, max: number): string =>
  max <= NARROWEST && typeof item === 'object' && item !== null
    ? '…'
    : formatValue(item, Math.max(NARROWEST, Math.min(room, max >> 1)))

const NARROWEST = 8

const record = (value: object, max: number): string => {
  const parts: string[] = []
  let room = max - 2
  for (const [name, item] of Object.entries(value)) {
    const part = `${printableLine(name, 24)}: ${inner(item, room, max)}`
    if (part.length + 2 > room) return `{${[...parts, '…'].join(', ')}}`
    parts.push(part)
    room -= part.length + 2
  }
  return `{${parts.join(', ')}}`
}
