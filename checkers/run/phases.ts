/** The phases of a run, as its history records them. */
import type { History } from '../core/history/history.ts'
import { findObservations, type TimedObservation } from '../shared/fault-events.ts'

/** Returns the time (ns) at which a phase began, or undefined if the run did not reach it. */
export const findPhaseStart = (history: History, phase: TimedObservation<'phase'>['phase']): number | undefined =>
  findObservations(history, 'phase').find((one) => one.phase === phase)?.time
