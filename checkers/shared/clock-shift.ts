/** Measures how far clock faults have moved the clocks of a run. A system may put off its timers for that long. */
import type { History } from '../core/history/history.ts'
import { type Episode, findObservations, readEpisodes } from './fault-events.ts'

export const changesClocks = ({ effects }: Episode): boolean => effects.clockShiftMs !== undefined

/**
 * An upper bound of the difference between any two readings of the nodes' clocks, beyond the time that has passed, in
 * ms. It is 0 without clock faults. O(events).
 */
export const findClockShiftMs = (history: History): number => {
  const episodes = readEpisodes(history).filter(changesClocks)
  if (episodes.length === 0) return 0
  const sampled = findObservations(history, 'clock').flatMap(({ offsets }) => Object.values(offsets ?? {}))
  // A short jump can fall between two samples.
  const planned = episodes.map(({ effects }) => effects.clockShiftMs!)
  const offsets = [...sampled, ...planned].filter(Number.isFinite)
  const ahead = offsets.reduce((most, offset) => Math.max(most, offset), 0)
  const behind = offsets.reduce((least, offset) => Math.min(least, offset), 0)
  return ahead - behind
}

/** Whether a fault has changed a clock. Timers and leases may then end early. */
export const hasClockFault = (history: History): boolean => readEpisodes(history).some(changesClocks)
