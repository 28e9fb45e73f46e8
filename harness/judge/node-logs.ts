/**
 * Finds suspicious lines, such as panics, in the logs of a run's nodes. They become notes, never violations: a server
 * that panics because its disk failed may be correct.
 */
import { join } from 'node:path'
import type { Limits } from '../../checkers/core/checker.ts'
import { findLogPatterns, type LogLine } from '../../checkers/shared/log-patterns.ts'
import { readTail } from '../../results/read-end.ts'
import { listRegularFiles } from '../../results/regular-file.ts'
import { files } from '../../results/store.ts'
import { findRun, type JudgeInput } from './input.ts'

/** The maximum number of bytes to scan, counted from the end of each log. */
const MAX_SCANNED_BYTES = 64 * 2 ** 20

/** Returns notes about suspicious lines in a run's logs. A history from another tool has no logs, and gets no notes. */
export const findLogNotes = async (input: JudgeInput, limits: Limits): Promise<readonly string[]> => {
  const found = input.choice === undefined ? await findRun(input.path) : undefined
  return found === undefined ? [] : scanLogFolder(join(found.folder, files.logs), limits)
}

/** Returns one note for each kind of suspicious line in the logs of a folder. */
export const scanLogFolder = (folder: string, limits: Limits): readonly string[] =>
  findLogPatterns(linesIn(folder), limits)

function* linesIn(folder: string): Generator<LogLine> {
  for (const file of listRegularFiles(folder)) {
    if (!file.endsWith(LOG)) continue
    const node = file.slice(0, -LOG.length)
    for (const [at, line] of readTail(join(folder, file), MAX_SCANNED_BYTES).text.split('\n').entries())
      if (line !== '') yield { node, file, number: at + 1, text: withoutTime(line) }
  }
}

const LOG = '.log'

/** Removes the timestamp at the start of a line. */
const withoutTime = (line: string): string => line.slice(line.indexOf(' ') + 1)
