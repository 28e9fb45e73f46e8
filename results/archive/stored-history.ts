/** The history of a stored run with its numbers; one that cannot be read is missing and stops nothing. */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { History } from '../../checkers/core/history/history.ts'
import { FormatError, readHistoryFrom, readRunHistory } from '../formats/read.ts'
import { isMissingOrEmpty, readRegular } from '../regular-file.ts'
import { files, StoreError } from '../store.ts'
import type { Side } from './difference.ts'
import { numbersOf } from './numbers.ts'
import { readStored, type StoredRun } from './stored.ts'

/** Reads the history of a run, which is empty where it cannot be read, and says what is missing of the run. O(events). */
export const storedHistory = ({ folder, missing }: StoredRun) => {
  const path = join(folder, files.history)
  try {
    if (existsSync(path) && isMissingOrEmpty(path))
      return without(missing, `${path}: the run ended before its first event`)
    const { history, notes } = readRunHistory(path)
    return { history, numbers: numbersOf(history), missing: [...missing, ...notes] }
  } catch (error) {
    if (error instanceof FormatError) return before(path, error, missing)
    if (error instanceof StoreError) return without(missing, error.message)
    throw error
  }
}

/** What stands before the line with which something is wrong. */
const before = (path: string, { message }: FormatError, missing: readonly string[]) => {
  const [, line] = /^:(\d+): /.exec(message.slice(path.length)) ?? []
  if (line === undefined || statSync(path).size > PREFIX_BYTES) return without(missing, message)
  const lines = readRegular(path)
    .toString()
    .split('\n', Number(line) - 1)
  try {
    const { history } = readHistoryFrom(lines.join('\n'), path)
    const why = `${message}; what stands before it is shown`
    return { history, numbers: numbersOf(history), missing: [...missing, why] }
  } catch (error) {
    if (error instanceof FormatError) return without(missing, message)
    throw error
  }
}

/** Of a larger file nothing is shown that is damaged: it is held in memory for it. */
const PREFIX_BYTES = 256 * 2 ** 20

/** A run to be compared. */
export const sideOf = (folder: string): Side => {
  const stored = readStored(folder)
  const { numbers, missing } = storedHistory(stored)
  return { stored: { ...stored, missing }, numbers }
}

const without = (missing: readonly string[], why: string) => ({
  history: History.from([]),
  numbers: undefined,
  missing: [...missing, why],
})
