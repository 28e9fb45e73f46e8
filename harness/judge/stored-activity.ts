/** Measures what a stored run has done, for the search that has started it. */
import { join } from 'node:path'
import type { History } from '../../checkers/core/history/history.ts'
import { readExpectedAssertions } from '../../results/contracts/assertions.ts'
import type { Evidence } from '../../results/report/story/story.ts'
import { files } from '../../results/store.ts'
import { type Activity, type JudgedRun, measureActivity } from './activity.ts'
import { measureFailovers } from './failovers.ts'
import { listSituations } from './situations.ts'

export const measureStoredRun = (
  { folder, run, verdict }: JudgedRun & { readonly folder: string },
  history: History,
  { logs = [] }: Evidence,
): Activity => {
  const lines = logs.flatMap((log) => log.lines)
  const assertions = readExpectedAssertions(join(folder, files.logs))
  const situations = listSituations(history, lines, assertions)
  const activity = measureActivity({ run, verdict, assertions }, history, situations)
  return { ...activity, failoversS: measureFailovers(history) }
}
