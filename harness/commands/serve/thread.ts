/** Tasks of `schism serve` that are slow for large runs. They run on a worker thread. */
import { diffRuns, type RunDifference } from '../../../results/archive/difference.ts'
import { readStoredRun } from '../../../results/archive/stored.ts'
import { loadComparisonSide, readStoredHistory } from '../../../results/archive/stored-history.ts'
import { renderPage } from '../../judge/report.ts'
import { findCurrentVerdict } from './rows.ts'

/** The differences between two runs, by their folders. */
export const compareRuns = ([one, other]: readonly [string, string]): RunDifference =>
  diffRuns(loadComparisonSide(one), loadComparisonSide(other))

/** The report of a run, which may be unfinished or damaged. */
export const makeReport = (folder: string): Promise<string> => {
  const stored = readStoredRun(folder)
  const { history, missing } = readStoredHistory(stored)
  const verdict = findCurrentVerdict(stored, missing)
  return renderPage({ folder, run: stored.run, verdict }, history)
}
