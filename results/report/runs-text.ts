/** Lists runs on the console, one per line. IDs are never truncated, so that they can be copied. */
import chalk from 'chalk'
import type { RunRow } from '../archive/row.ts'
import { textTable } from './terminal.ts'
import { formatCount, formatDuration, printableLine } from './text.ts'

/** Formats the runs as table rows that fit `width` columns. */
export const formatRunList = (rows: readonly RunRow[], width: number): readonly string[] => {
  const cells = rows.map(({ id, outcome, faults, counts, says }) => [
    printableLine(id, 128),
    verdicts[outcome][0],
    printableLine(faults.join(', '), 200),
    counts === undefined ? '' : formatCount(counts.ok),
    counts?.p99Ms === undefined ? '' : formatDuration(counts.p99Ms),
    printableLine(says, 200),
  ])
  const heads = ['run', 'verdict', 'faults', 'ok', 'p99', 'found']
  const [head, ...lines] = textTable(heads, cells, { width, whole: 2 })
  return [head!, ...lines.map((text, at) => coloured(text, rows[at]!))]
}

/** The word for each outcome, as the console report has it, and its colour. */
const verdicts: Readonly<Record<RunRow['outcome'], readonly [string, (text: string) => string]>> = {
  valid: ['valid', chalk.green],
  violation: ['VIOLATION', chalk.bold.red],
  unknown: ['unknown', chalk.yellow],
  error: ['error', chalk.magenta],
  interrupted: ['interrupted', chalk.yellow],
  unfinished: ['unfinished', chalk.cyan],
  damaged: ['damaged', chalk.magenta],
}

const coloured = (text: string, { id, outcome }: RunRow): string => {
  const [word, colour] = verdicts[outcome]
  const at = text.indexOf(word, id.length)
  return text.slice(0, at) + colour(word) + text.slice(at + word.length)
}
