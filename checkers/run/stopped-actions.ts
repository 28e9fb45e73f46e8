/**
 * Finds the actions and queries of a test that no longer work at the end of a run. A leaked lock and a stock that has
 * sold out look the same there. `recovery.ts` reports a violation if the same run without its faults still works.
 * Otherwise the verdict is unknown, unless the test says that the action may run out.
 */
import type { UsedExcuse } from '../core/excuses.ts'
import type { History, Operation } from '../core/history/history.ts'
import { appendTo } from '../core/maps.ts'
import { findObservations } from '../shared/fault-events.ts'
import type { ProbedAction } from '../shared/final-events.ts'
import { findPhaseStart } from './phases.ts'
import { MIN_FAILED_ATTEMPTS } from './progress.ts'

/**
 * An action works if a short probe has this many successes. One that seldom succeeds could fail a long probe by chance.
 */
export const SUCCESSES_TO_WORK = 3

export interface StoppedAction {
  readonly f: string
  /** What must work in the run without faults, as `listWorkingActions` names it. */
  readonly name: string
  readonly description: string
  /** Whether a correct system may do this for good: the action has no input left, or only some replicas fail it. */
  readonly mayBeIntended: boolean
  readonly isPartial?: boolean
  /** Set if the test's own inputs may be to blame. */
  readonly isDoubtful?: boolean
}

/** The calls of each query in the final phase, separately for each replica that was asked. */
const listFinalQueries = (history: History): readonly (readonly Operation[])[] => {
  const begun = findPhaseStart(history, 'final') ?? Infinity
  const groups = new Map<string, Operation[]>()
  for (const one of history.operations())
    if (one.invoke.time >= begun) appendTo(groups, `${one.invoke.f} ${one.invoke.value}`, one)
  return [...groups.values()]
}

const isAnswered = (calls: readonly Operation[]): boolean => calls.some(({ outcome }) => outcome === 'ok')

/** Undefined if the run has not probed its actions. */
export const readActionProbe = (history: History): readonly ProbedAction[] | undefined => {
  const [probe] = findObservations(history, 'action-probe')
  return Array.isArray(probe?.actions) ? probe.actions.filter((one) => one instanceof Object) : undefined
}

const listRunOut = (history: History): readonly string[] => {
  const runOut = findObservations(history, 'action-probe')[0]?.runOut
  return Array.isArray(runOut) ? runOut : []
}

/** The excuses of a run whose actions have passed, although some no longer work everywhere. */
export const excuseStoppedActions = (history: History): readonly UsedExcuse[] => [
  ...listRunOut(history).map((detail): UsedExcuse => ({ name: 'run-out', count: 1, detail })),
  ...listStoppedActions(history)
    .filter(({ isPartial }) => isPartial)
    .map(({ description }): UsedExcuse => ({ name: 'refusing-replica', count: 1, detail: description })),
]

const groupByAction = (probed: readonly ProbedAction[]) => {
  const groups = new Map<string, ProbedAction[]>()
  for (const one of probed) appendTo(groups, one.action, one)
  return [...groups]
}

/**
 * Only a leader may accept an action, and a fault may change the leader. So one replica counts only if all work without
 * faults.
 */
const nameAtEachReplica = (action: string): string => `${action} at each replica`

const findStop = (action: string, replicas: readonly ProbedAction[], hasRunOut: boolean): StoppedAction | undefined => {
  const stopped = replicas.filter((one) => one.attempts >= MIN_FAILED_ATTEMPTS && one.successes === 0)
  if (stopped.length === 0) return undefined
  const { replica, attempts, failure, isRefused = false, hasOldInputs, isUnsent = false } = stopped[0]!
  const isPartial = stopped.length < replicas.length
  const isDoubtful = isRefused && hasOldInputs === true
  const calls = `${attempts} calls${replicas.length > 1 ? ` of ${replica}` : ''}`
  const doubt = isDoubtful ? '; its inputs come from earlier calls, and may be out of date' : ''
  return {
    f: action,
    name: isPartial ? nameAtEachReplica(action) : action,
    description: `the action ${action} ${isRefused ? 'was refused' : 'failed'} in all ${calls} at the end of the run (${failure})${doubt}`,
    mayBeIntended: isPartial || isUnsent || (isDoubtful && hasRunOut),
    isPartial,
    isDoubtful,
  }
}

export const listStoppedActions = (history: History): readonly StoppedAction[] => {
  const probed = readActionProbe(history)
  if (probed === undefined) return []
  const actions = groupByAction(probed).flatMap((group) => findStop(...group, listRunOut(history).length > 0) ?? [])
  const queries = listFinalQueries(history)
    .filter((calls) => calls.length > 1 && !isAnswered(calls))
    .map((calls) => {
      const { invoke, completion } = calls.at(-1)!
      const failure = completion?.error ?? JSON.stringify(completion?.value)
      const description = `the query of "${invoke.f}" failed in all ${calls.length} calls at the end of the run (${failure})`
      return { f: invoke.f, name: invoke.f, description, mayBeIntended: false }
    })
  return [...actions, ...queries]
}

/** The actions and queries that work at the end of a run without faults. Undefined if that run has not got so far. */
export const listWorkingActions = (history: History): readonly string[] | undefined => {
  const probed = readActionProbe(history)
  if (probed === undefined) return undefined
  const stopped = listStoppedActions(history).map(({ name }) => name)
  const works = ({ successes }: ProbedAction): boolean => successes >= SUCCESSES_TO_WORK
  const names = [
    ...groupByAction(probed).flatMap(([action, replicas]) => [
      ...(replicas.some(works) ? [action] : []),
      ...(replicas.every(works) ? [nameAtEachReplica(action)] : []),
    ]),
    ...listFinalQueries(history).flatMap((calls) => (isAnswered(calls) ? [calls[0]!.invoke.f] : [])),
  ]
  return [...new Set(names)].filter((name) => !stopped.includes(name))
}
