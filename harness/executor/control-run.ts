/** On virtual time, the same run without its faults shows whether they have stopped an action or ended a service. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { History } from '../../checkers/core/history/history.ts'
import { findPhaseStart } from '../../checkers/run/phases.ts'
import { listFinishedJobs } from '../../checkers/run/repeated-jobs.ts'
import { listWorkingActions } from '../../checkers/run/stopped-actions.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { backendTraits } from '../../results/contracts/backends.ts'
import { hasReason } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import { files } from '../../results/store.ts'
import { loadHistory } from '../judge/input.ts'
import { toLastEvents } from '../run/branch.ts'
import { assignRunId } from '../run/plan.ts'

/** Whether the same run without its faults can decide a verdict. */
export const needsControl = ({ backend, schedule }: RunRecord, verdict: VerdictRecord): boolean =>
  verdict.outcome === 'unknown' &&
  hasReason(verdict, 'stopped-working') &&
  backendTraits[backend].isDeterministic &&
  schedule.episodes.length > 0

/**
 * Returns the run in `folder` without its faults. Its clients go on at the full rate until that run's last query. So a
 * stock that has sold out there does so here too, and a session that has expired.
 */
export const planControl = async (run: RunRecord, folder: string): Promise<RunRecord> => {
  const { history } = await loadHistory({ path: folder })
  const lastQueryNs = [...history.operations()].at(-1)?.invoke.time ?? 0
  const lastNs = Math.max(lastQueryNs, findPhaseStart(history, 'final') ?? 0)
  const endS = Math.ceil((lastNs - findPhaseStart(history, 'main')!) / 1e9)
  const timeLimitS = Math.max(run.timeLimitS, endS)
  const { load: _, maxSystemCalls: __, ...rest } = run.schedule
  const schedule = { ...rest, episodes: [], quiet: [{ at: 0, for: timeLimitS }] }
  return { ...run, ...assignRunId(run), timeLimitS, faults: [], schedule }
}

/**
 * Appends what the control has shown to the history of a run, so that every later check gives the same verdict.
 * @returns false if the control has not reached its end
 */
export const recordControl = async (folder: string, controlFolder: string): Promise<boolean> => {
  const { history: control } = await loadHistory({ path: controlFolder })
  const working = listWorkingActions(control)
  if (working === undefined) return false
  return appendObservations(folder, async () => [{ kind: 'control', working, finished: listFinishedJobs(control) }])
}

/** Adds to the history in a folder. @returns whether there was anything to add */
export const appendObservations = async (folder: string, observe: (history: History) => Promise<Observation[]>) => {
  const { history } = await loadHistory({ path: folder })
  const events = toLastEvents(history, await observe(history))
  appendFileSync(join(folder, files.history), events.map((event) => `${JSON.stringify(event)}\n`).join(''))
  return events.length > 0
}
