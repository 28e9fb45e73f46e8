/** Tasks of `schism serve` that are slow for large runs. They run on a worker thread. */
import { difference, type RunDifference } from '../../results/archive/difference.ts'
import { readStored, toldVerdict } from '../../results/archive/stored.ts'
import { sideOf, storedHistory } from '../../results/archive/stored-history.ts'
import { renderPage } from '../judge/report.ts'

/** The differences between two runs, by their folders. */
export const compareRuns = ([one, other]: readonly [string, string]): RunDifference =>
  difference(sideOf(one), sideOf(other))

/** The report of a run, which may be unfinished or damaged. */
export const makeReport = (folder: string): Promise<string> => {
  const stored = readStored(folder)
  const { history, missing } = storedHistory(stored)
  const verdict = toldVerdict(stored, missing)
  return renderPage({ folder, run: stored.run, verdict }, history)
}
