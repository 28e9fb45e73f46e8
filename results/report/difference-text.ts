/** Prints the comparison of two runs on the console: verdicts first, then the plan, then statistics. */
import chalk from 'chalk'
import type { RunDifference } from '../archive/difference.ts'
import { buildDifferenceTables } from './difference-tables.ts'
import { joinBlocks, textTable } from './terminal.ts'
import { printableLine } from './text.ts'

/** @param width in columns */
export const formatRunDifference = (found: RunDifference, width: number): string =>
  joinBlocks([
    found.runs.flatMap(({ id, outcome, missing }, at) => [
      `${'AB'[at]}  ${chalk.bold(outcome)}  ${printableLine(id, 128)}`,
      ...missing.map((text) => chalk.yellow(`   ${printableLine(text, 400)}`)),
    ]),
    ...buildDifferenceTables(found).map(({ title, rows }) => textTable([title, 'A', 'B'], rows, { width, whole: 1 })),
  ])
