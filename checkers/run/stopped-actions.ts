/**
 * Finds the actions and queries of a test that no longer work at the end of a run. A leaked lock and a stock that has sold out look
 * the same there. The same run without its faults tells them apart, so `recovery.ts` reports only what still works in that one.
 */
import type { History, Operation } from '../core/history/history.ts'
import { appendTo } from '../core/maps.ts'
import { findObservations } from '../shared/fault-events.ts'
import { findPhaseStart } from './phases.ts'
import { MIN_FAILED_ATTEMPTS } from './progress.ts'

/** An action works if a short probe has this many successes. One that seldom succeeds could fail a long probe by chance. */
export const SUCCESSES_TO_WORK = 3

export interface StoppedAction {
  readonly name: string
  readonly description: string
  /** Whether the system refuses it, which a correct one may do for good. Otherwise it gets errors or no answer. */
  readonly isRefused: boolean
}

/** The calls of each query in the final phase, separately for each replica that was asked. */
const listFinalQueries = (history: History): readonly (readonly Operation[])[] => {
  const begun = findPhaseStart(history, 'final') ?? Infinity
  const groups = new Map<string, Operation[]>()
  for (const one of history.operations())
    if (one.invoke.time >= begun) appendTo(groups, `${one.invoke.f} ${one.invoke.value}`, one)
  return [...groups.values()]
}

const isAnswered = (calls: readonly Operation[]): boolean =>
  calls.some(({ outcome }) => outcome === 'ok')

/** Undefined if the run has not probed its actions. */
const readProbe = (history: History) => {
  const [probe] = findObservations(history, 'action-probe')
  return probe && Object.entries(probe.actions ?? {}).filter(([, one]) => one instanceof Object)
}

export const listStoppedActions = (history: History): readonly StoppedAction[] => {
  const probed = readProbe(history)
  if (probed === undefined) return []
  const actions = probed
    .filter(([, { attempts, successes }]) => attempts >= MIN_FAILED_ATTEMPTS && successes === 0)
    .map(([name, { attempts, failure, isRefused = false }]) => ({
      name,
      description: `the action ${name} ${isRefused ? 'was refused' : 'failed'} in all ${attempts} calls at the end of the run (${failure})`,
      isRefused,
    }))
  const queries = listFinalQueries(history)
    .filter((calls) => calls.length > 1 && !isAnswered(calls))
    .map((calls) => {
      const { invoke, completion } = calls.at(-1)!
      const failure = completion?.error ?? JSON.stringify(completion?.value)
      const description = `the query of "${invoke.f}" failed in all ${calls.length} calls at the end of the run (${failure})`
      return { name: invoke.f, description, isRefused: false }
    })
  return [...actions, ...queries]
}

/** The actions and queries that work at the end of a run without faults. Undefined if that run has not got so far. */
export const listWorkingActions = (history: History): readonly string[] | undefined => {
  const probed = readProbe(history)
  if (probed === undefined) return undefined
  const stopped = listStoppedActions(history).map(({ name }) => name)
  const names = [
    ...probed.flatMap(([name, { successes }]) => (successes >= SUCCESSES_TO_WORK ? [name] : [])),
    ...listFinalQueries(history).flatMap((calls) =>
      isAnswered(calls) ? [calls[0]!.invoke.f] : [],
    ),
  ]
  return [...new Set(names)].filter((name) => !stopped.includes(name))
}
