/**
 * Loads the history of a stored run and its statistics. An unreadable history is listed in `missing` and is not an
 * error.
 */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { History } from '../../checkers/core/history/history.ts'
import { FormatError, readHistoryFrom, readRunHistory } from '../formats/read.ts'
import { isMissingOrEmpty, readRegularFile } from '../regular-file.ts'
import { files, StoreError } from '../store.ts'
import type { ComparedRun } from './difference.ts'
import { computeRunStats } from './numbers.ts'
import { type LoadedRun, readStoredRun } from './stored.ts'

/**
 * Reads a run's history and adds any problems to `missing`. The history is empty if none of it is readable. O(events).
 */
export const readStoredHistory = ({ folder, verdict, missing }: LoadedRun) => {
  const path = join(folder, files.history)
  // The summary is written before the history is removed.
  if (verdict?.outcome === 'valid' && !existsSync(path) && existsSync(join(folder, files.summary)))
    return withoutHistory(missing, 'to save space, hunts and CI jobs keep no history of a run that has passed')
  try {
    if (existsSync(path) && isMissingOrEmpty(path))
      return withoutHistory(missing, `${path}: the run ended before its first event`)
    const { history, notes } = readRunHistory(path)
    return { history, numbers: computeRunStats(history), missing: [...missing, ...notes] }
  } catch (error) {
    if (error instanceof FormatError) return salvagePrefix(path, error, missing)
    if (error instanceof StoreError) return withoutHistory(missing, error.message)
    throw error
  }
}

/** Salvages the events before the first malformed line. */
const salvagePrefix = (path: string, { message, line }: FormatError, missing: readonly string[]) => {
  if (line === undefined || statSync(path).size > MAX_SALVAGE_BYTES) return withoutHistory(missing, message)
  const lines = readRegularFile(path)
    .toString()
    .split('\n', line - 1)
  try {
    const { history } = readHistoryFrom(lines.join('\n'), path)
    const why = `${message}; what stands before it is shown`
    return { history, numbers: computeRunStats(history), missing: [...missing, why] }
  } catch (error) {
    if (error instanceof FormatError) return withoutHistory(missing, message)
    throw error
  }
}

/** Larger damaged files are not salvaged, because salvaging loads the whole file into memory. */
const MAX_SALVAGE_BYTES = 256 * 2 ** 20

/** Loads a run as one side of a comparison. */
export const loadComparisonSide = (folder: string): ComparedRun => {
  const stored = readStoredRun(folder)
  const { numbers, missing } = readStoredHistory(stored)
  return { stored: { ...stored, missing }, numbers }
}

const withoutHistory = (missing: readonly string[], why: string) => ({
  history: History.from([]),
  numbers: undefined,
  missing: [...missing, why],
})
