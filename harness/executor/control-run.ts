/** On virtual time, the same run without its faults shows whether they are why an action has stopped working. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { listWorkingActions } from '../../checkers/run/stopped-actions.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { backendTraits } from '../../results/backends.ts'
import { hasReason } from '../../results/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/run.ts'
import { files } from '../../results/store.ts'
import { loadHistory } from '../judge/input.ts'
import { assignRunId } from '../run/plan.ts'

/** Returns the run without its faults, if that can decide the verdict. */
export const planControl = (run: RunRecord, verdict: VerdictRecord): RunRecord | undefined => {
  const isOpen = verdict.outcome === 'unknown' && hasReason(verdict, 'stopped-working')
  if (!isOpen || !backendTraits[run.backend].isDeterministic) return undefined
  if (run.schedule.episodes.length === 0) return undefined
  // Bursts follow the faults. At the full rate, the control uses up at least as much of a stock as the run did.
  const { load: _, ...schedule } = run.schedule
  return { ...run, ...assignRunId(run), faults: [], schedule: { ...schedule, episodes: [] } }
}

/**
 * Appends what the control has shown to the history of a run, so that every later check gives the same verdict.
 * @returns false if the control has not reached its end
 */
export const recordControl = async (folder: string, controlFolder: string): Promise<boolean> => {
  const working = listWorkingActions((await loadHistory({ path: controlFolder })).history)
  if (working === undefined) return false
  const { history } = await loadHistory({ path: folder })
  const { index, time } = history.event(history.length - 1)
  const value: Observation = { kind: 'control', working }
  const event = { index: index + 1, time, type: 'info', process: 'nemesis', f: 'observe', value }
  appendFileSync(join(folder, files.history), `${JSON.stringify(event)}\n`)
  return true
}
