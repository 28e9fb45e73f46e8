/** The rows of runs as `schism serve` and `schism show` give them: a run whose process is gone has been interrupted. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type RunRow, readRunRow } from '../../../results/archive/row.ts'
import { describeMissingVerdict, type LoadedRun, verdictForReport } from '../../../results/archive/stored.ts'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../../results/contracts/unjudged.ts'
import { files } from '../../../results/store.ts'
import { isRunLive } from '../../base/heartbeat.ts'

const KILLED_TEST = 'the test was killed before it had a verdict'

/** Looks for the verdict last, because a run that ends in order writes it before it stops being live. */
export const wasKilled = (folder: string): boolean => !isRunLive(folder) && !existsSync(join(folder, files.verdict))

export const markIfKilled = (folder: string, row: RunRow): RunRow =>
  row.outcome === 'unfinished' && wasKilled(folder) ? { ...row, outcome: 'interrupted', says: KILLED_TEST } : row

export const readCurrentRow = (folder: string): RunRow => markIfKilled(folder, readRunRow(folder))

/** The verdict for a report. Of a run that has none, it says whether it is still running or was killed. */
export const findCurrentVerdict = (stored: LoadedRun, missing: readonly string[]): VerdictRecord => {
  const { folder, run } = stored
  const notes = missing.filter((text) => text !== describeMissingVerdict(folder))
  if (run === undefined || notes.length === missing.length) return verdictForReport(stored, missing)
  const reason = wasKilled(folder)
    ? ({ code: 'interrupted', message: KILLED_TEST } as const)
    : ({ code: 'not-run', message: 'the test is still running, and has no verdict yet' } as const)
  return { ...makeUnjudgedVerdict(folder, reason), notes }
}
