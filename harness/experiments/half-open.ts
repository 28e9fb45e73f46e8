/**
 * A node whose peer has lost power waits for its own timeout, and Linux itself takes two hours with keepalives. No run
 * waits that long by default. So a failure is excused if other runs show that the half-open connections cause it, and
 * that the nodes get over them by themselves in that time.
 */
import type { History } from '../../checkers/core/history/history.ts'
import { findObservations, type Observation } from '../../checkers/shared/fault-events.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import { HALF_OPEN_WAITS_S } from '../run/half-open.ts'
import { ask, type Experiment } from './experiments.ts'
import type { Executed } from './references.ts'

const listPassed = ({ verdict }: Pick<Executed, 'verdict'>): readonly string[] =>
  Object.keys(verdict.checkers).filter((name) => verdict.checkers[name]!.valid === true)

export const hasHalfOpenConnections = (history: History): boolean => findObservations(history, 'half-open').length > 0

/** Returns what the history must record. That is nothing if the connections are not the cause. */
export function* observeTimeouts(
  run: RunRecord,
  { verdict }: Pick<Executed, 'verdict'>,
): Experiment<Executed, Observation[]> {
  const passWith = (halfOpen: 'reset' | number, purpose: string) =>
    ask({ run: { ...run, schedule: { ...run.schedule, halfOpen } }, purpose, read: listPassed })
  const cured = new Set(yield* passWith('reset', 'the same run with a reset of the half-open connections'))
  const suspects = cured.difference(new Set(listPassed({ verdict })))
  if (suspects.size === 0) return []
  // The shorter wait is for a test whose login expires within the longer one.
  for (const withinS of HALF_OPEN_WAITS_S) {
    const passed = yield* passWith(withinS, 'the same run with more time for the half-open connections')
    if (suspects.isSubsetOf(new Set(passed))) return [{ kind: 'slow-timeout', withinS, checkers: [...suspects] }]
  }
  return [{ kind: 'slow-timeout', checkers: [...suspects] }]
}
