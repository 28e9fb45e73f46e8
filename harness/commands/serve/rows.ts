/** The rows of runs as `schism serve` shows them: a run whose process is gone has been interrupted. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type RunRow, readRunRow } from '../../../results/archive/row.ts'
import { files } from '../../../results/store.ts'
import { isRunLive } from '../../base/heartbeat.ts'

/** Looks for the verdict last, because a run that ends in order writes it before it stops being live. */
export const markIfKilled = (folder: string, row: RunRow): RunRow =>
  row.outcome !== 'unfinished' || isRunLive(folder) || existsSync(join(folder, files.verdict))
    ? row
    : { ...row, outcome: 'interrupted', says: 'the test was killed before it had a verdict' }

export const readCurrentRow = (folder: string): RunRow => markIfKilled(folder, readRunRow(folder))
