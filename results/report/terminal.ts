/** Text for terminals: wrapped lines and aligned columns. Wide characters take two columns. */
import { createRequire } from 'node:module'
import chalk from 'chalk'

const require = createRequire(import.meta.url)

/**
 * Matches text that has only single-width characters. Such text avoids the Unicode width libraries, which are slow to
 * load.
 */
const NARROW = /^[ -~…→←×µ–—]*$/

const stringWidth = (text: string): number =>
  NARROW.test(text) ? text.length : (require('string-width') as typeof import('string-width')).default(text)

/** Breaks text into lines of at most `width` columns at spaces; longer words stay whole. */
export const wrap = (text: string, width: number): readonly string[] => {
  if (!NARROW.test(text) || /^ | {2}| $/.test(text))
    return (require('wrap-ansi') as typeof import('wrap-ansi')).default(text, width).split('\n')
  const [first, ...words] = text.split(' ')
  const lines = [first!]
  for (const word of words)
    if (lines.at(-1)!.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] += ` ${word}`
  return lines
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

/** On a terminal, breaks a long line at spaces, and indents its continuations. A log keeps it whole, for `grep`. */
export const foldLine = (line: string): readonly string[] => {
  if (!globalThis.process?.env.COLUMNS || stringWidth(line) <= findOutputWidth()) return [line]
  const indent = /^ */.exec(line)![0]
  const hanging = `${indent}    `
  return wrap(line.trimStart(), findOutputWidth() - hanging.length).map((part, nth) => (nth ? hanging : indent) + part)
}

/** Joins the non-empty blocks with a blank line. */
export const joinBlocks = (blocks: readonly (readonly string[])[]): string =>
  blocks
    .filter((block) => block.length > 0)
    .map((block) => block.join('\n'))
    .join('\n\n')

/** Columns are not truncated further once they are this narrow. */
const COLUMN_MIN = 6

/**
 * Formats a table, indented by two spaces. Omits empty columns, then truncates the widest column until the table fits
 * `width`. The first `whole` columns are never truncated.
 */
export const textTable = (
  heads: readonly string[],
  rows: readonly (readonly string[])[],
  { width, whole = 0 }: { readonly width: number; readonly whole?: number },
): string[] => {
  const used = heads.flatMap((_, at) => (rows.some((row) => row[at] !== '') ? [at] : []))
  const widths = used.map((at) => Math.max(...[heads, ...rows].map((row) => stringWidth(row[at]!))))
  const spare = () => width - 2 - widths.reduce((sum, one) => sum + one + 2, 0)
  while (spare() < 0) {
    const cuttable = widths.map((one, place) => (used[place]! < whole ? 0 : one))
    const widest = cuttable.indexOf(Math.max(...cuttable))
    if (cuttable[widest]! <= COLUMN_MIN) break
    widths[widest] = widths[widest]! - Math.min(-spare(), Math.max(1, widths[widest]! >> 3))
  }
  const row = (cells: readonly string[]) =>
    `  ${used.map((at, column) => padded(cells[at]!, widths[column]!)).join('  ')}`.trimEnd()
  return [chalk.dim(row(heads)), ...rows.map(row)]
}

const padded = (text: string, width: number): string => {
  if (stringWidth(text) <= width) return text + ' '.repeat(width - stringWidth(text))
  let part = ''
  for (const character of text) {
    if (stringWidth(part + character) > width - 1) break
    part += character
  }
  return padded(`${part}…`, width)
}
