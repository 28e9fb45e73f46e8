import { findObservations } from '../shared/fault-events.ts';
/** Returns the time (ns) at which a phase began, or undefined if the run did not reach it. */
export const findPhaseStart = (history, phase) => findObservations(history, 'phase').find((one) => one.phase === phase)?.time;
