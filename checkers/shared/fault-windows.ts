/**
 * The phases of a run: before the first fault, while at least one is in place, and after that. A fault is in
 * place from its request until its heal was acknowledged. Histories without fault events are `before`
 * throughout.
 */
import type { History } from '../core/history/history.ts'
import { readEpisodes } from './fault-events.ts'

export type FaultPhase = 'before' | 'during' | 'after'
export const faultPhases: readonly FaultPhase[] = ['before', 'during', 'after']

/** A time interval within one phase, in ns. The last window is open-ended. */
export interface FaultWindow {
  readonly phase: FaultPhase
  readonly from: number
  readonly to: number
}

/** Consecutive windows that cover the run from time 0. O(events + episodes log episodes) */
export const findFaultWindows = (history: History): readonly FaultWindow[] => {
  const faults = readEpisodes(history)
    .map(({ requestedAt, healedAt }) => ({
      from: requestedAt,
      to: healedAt ?? Number.POSITIVE_INFINITY,
    }))
    .sort((a, b) => a.from - b.from)
  const windows: FaultWindow[] = []
  let end = 0
  for (const { from, to } of faults) {
    const last = windows.at(-1)
    if (last !== undefined && from <= end) {
      end = Math.max(end, to)
      windows[windows.length - 1] = { ...last, to: end }
      continue
    }
    if (from > end) windows.push({ phase: last === undefined ? 'before' : 'after', from: end, to: from })
    windows.push({ phase: 'during', from, to })
    end = to
  }
  if (end < Number.POSITIVE_INFINITY) {
    const phase = windows.length === 0 ? 'before' : 'after'
    windows.push({ phase, from: end, to: Number.POSITIVE_INFINITY })
  }
  return windows
}

/**
 * The index of the window that contains `time` (ns). The scan starts at index `from`, so callers must ask in time
 * order.
 */
export const findWindowAt = (windows: readonly FaultWindow[], time: number, from: number): number => {
  let at = from
  while (at < windows.length - 1 && time >= windows[at]!.to) at++
  return at
}
