/** Measures what a stored run has done, for the search that has started it. */
import { join } from 'node:path'
import type { History } from '../../checkers/core/history/history.ts'
import { readExpectedAssertions } from '../../results/contracts/assertions.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import type { Evidence } from '../../results/report/story/story.ts'
import { files } from '../../results/store.ts'
import { type Activity, measureActivity } from './activity.ts'
import { measureFailovers } from './failovers.ts'
import { listSituations } from './situations.ts'

interface StoredRun {
  readonly folder: string
  readonly run: RunRecord
  readonly verdict: VerdictRecord
}

export const measureStoredRun = (
  { folder, run, verdict }: StoredRun,
  history: History,
  { logs = [] }: Evidence,
): Activity => {
  const lines = logs.flatMap((log) => log.lines)
  const assertions = readExpectedAssertions(join(folder, files.logs))
  const situations = listSituations(history, lines, assertions)
  const activity = measureActivity({ run, verdict, assertions }, history, situations)
  return { ...activity, failoversS: measureFailovers(history) }
}
