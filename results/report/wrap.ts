/**
 * Breaks lines for terminals. Wide characters take two columns. The command line loads this file before it has chosen
 * the colours, so it must not import chalk.
 */
import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/**
 * Matches text that has only single-width characters. Such text avoids the Unicode width libraries, which are slow to
 * load.
 */
const NARROW = /^[ -~…→←×µ–—]*$/

export const stringWidth = (text: string): number =>
  NARROW.test(text) ? text.length : (require('string-width') as typeof import('string-width')).default(text)

/** Breaks text into lines of at most `width` columns at spaces; longer words stay whole. */
export const wrap = (text: string, width: number): readonly string[] => {
  if (!NARROW.test(text) || /^ | {2}| $/.test(text))
    return (require('wrap-ansi') as typeof import('wrap-ansi')).default(text, width).split('\n')
  return fillLines(text.split(' '), width, (part) => part.length)
}

const fillLines = (
  [first, ...words]: readonly string[],
  width: number,
  measure: (text: string) => number,
): string[] => {
  const lines = [first!]
  for (const word of words)
    if (measure(lines.at(-1)!) + 1 + measure(word) > width) lines.push(word)
    else lines[lines.length - 1] += ` ${word}`
  return lines
}

/** A command in quotes, or one that ends a sentence after a colon. */
const COMMAND = /("npx schism [^"]*"\S*|(?<=: )npx schism .*$)/

/** Like `wrap`, but keeps each command on one line, so that it can be copied. */
export const wrapAroundCommands = (text: string, width: number): readonly string[] => {
  if (!COMMAND.test(text)) return wrap(text, width)
  const words = text.split(COMMAND).flatMap((part, nth) => (nth % 2 === 1 ? part : (part.match(/\S+/g) ?? [])))
  return fillLines(words, width, stringWidth)
}

/** Like `wrap`, but also breaks words that are too long, such as JSON. */
export const wrapHard = (text: string, width: number): readonly string[] =>
  wrap(text, width).flatMap((line) => line.match(new RegExp(`.{1,${width}}`, 'gu')) ?? [''])

const OUTPUT_WIDTH = { min: 60, usual: 100, max: 140 }

/**
 * The columns that a line of output may take. The command line sets `COLUMNS` on a terminal, so that its threads know
 * it too.
 */
export const findOutputWidth = (): number => {
  const { min, usual, max } = OUTPUT_WIDTH
  return Math.min(max, Math.max(min, Number.parseInt(globalThis.process?.env.COLUMNS ?? '', 10) || usual))
}

/** Where a command begins, or a path that is the only word after a label. */
const TO_COPY = /(?<!")(?:npx schism|docker exec) |(?<=^ *\S+ +)\S+$/

/**
 * On a terminal, breaks a long line at spaces, and indents its continuations. A log keeps it whole, for `grep`.
 * A command or a path stays whole too, so that it can be copied.
 * @param taken the columns before the line. They are also the indent of its continuations
 */
export const foldLine = (line: string, taken = 0): readonly string[] => {
  const width = findOutputWidth()
  if (!globalThis.process?.env.COLUMNS || taken + stringWidth(line) <= width) return [line]
  const indent = /^ */.exec(line)![0]
  const hanging = indent + ' '.repeat(taken || 4)
  const at = line.search(TO_COPY)
  const [prose, command] = at < 0 ? [line, ''] : [line.slice(0, at), line.slice(at)]
  if (taken + stringWidth(prose) <= width) return [line]
  const parts = [...wrap(prose.trim(), Math.max(20, width - hanging.length)), ...(command ? [command] : [])]
  return parts.map((part, nth) => (nth ? hanging : indent) + part)
}

/** Folds each line of a text. */
export const foldText = (text: string): string =>
  text
    .split('\n')
    .flatMap((line) => foldLine(line))
    .join('\n')
