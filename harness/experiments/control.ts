/** A control is the same run without its faults, or without some. It shows what they have caused. */
import type { History } from '../../checkers/core/history/history.ts'
import { readPlanClock } from '../../checkers/run/expiry.ts'
import { findPhaseStart } from '../../checkers/run/phases.ts'
import { listFinishedJobs } from '../../checkers/run/repeated-jobs.ts'
import { listWorkingActions } from '../../checkers/run/stopped-actions.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { backendTraits } from '../../results/contracts/backends.ts'
import { hasReason } from '../../results/contracts/outcome.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../results/contracts/schedule.ts'
import { ask, type Experiment } from './experiments.ts'
import type { Executed } from './references.ts'

export const withoutFaults = (
  run: RunRecord,
  isOmitted: (episode: PlannedEpisode) => boolean = () => true,
): RunRecord => {
  const episodes = run.schedule.episodes.filter((one) => !isOmitted(one))
  return { ...run, faults: [...new Set(episodes.map(({ fault }) => fault))], schedule: { ...run.schedule, episodes } }
}

/**
 * Finds the actions that still work and the jobs that have ended in a control. Its clients go on at the full rate until
 * the last query of `history`. So a stock that has sold out there does so here too, and a session that has expired.
 */
export function* observeControl(run: RunRecord, history: History): Experiment<Executed, Observation[]> {
  if (!backendTraits[run.backend].isDeterministic || run.schedule.episodes.length === 0) return []
  const lastQueryNs = [...history.operations()].at(-1)?.invoke.time ?? 0
  const lastNs = Math.max(lastQueryNs, findPhaseStart(history, 'final') ?? 0)
  const timeLimitS = Math.max(run.timeLimitS, Math.ceil(readPlanClock(history)(lastNs)))
  const { load: _, maxSystemCalls: __, ...rest } = run.schedule
  const control = withoutFaults({ ...run, timeLimitS, schedule: { ...rest, quiet: [{ at: 0, for: timeLimitS }] } })
  return yield* ask({ run: control, purpose: 'the same run without its faults', read: readControl })
}

const readControl = ({ history, reasons }: Executed): Observation[] => {
  const working = hasReason({ reasons }, 'interrupted') ? undefined : listWorkingActions(history)
  return working ? [{ kind: 'control', working, finished: listFinishedJobs(history) }] : []
}
