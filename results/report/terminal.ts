/** Text for terminals: blocks and aligned columns. */
import chalk from 'chalk'
import { dropCutWord } from './text.ts'
import { stringWidth } from './wrap.ts'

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
  return padded(`${dropCutWord(part, text.slice(part.length))}…`, width)
}
