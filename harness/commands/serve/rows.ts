/** The rows of runs as `schism serve` and `schism show` give them: a run whose process is gone has been interrupted. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type RunRow, readRunRow } from '../../../results/archive/row.ts'
import { files } from '../../../results/store.ts'
import { isRunLive } from '../../base/heartbeat.ts'

export const KILLED_TEST = 'the test was killed before it had a verdict'

/** Looks for the verdict last, because a run that ends in order writes it before it stops being live. */
export const wasKilled = (folder: string): boolean => !isRunLive(folder) && !existsSync(join(folder, files.verdict))

export const markIfKilled = (folder: string, row: RunRow): RunRow =>
  row.outcome === 'unfinished' && wasKilled(folder) ? { ...row, outcome: 'interrupted', says: KILLED_TEST } : row

export const readCurrentRow = (folder: string): RunRow => markIfKilled(folder, readRunRow(folder))
