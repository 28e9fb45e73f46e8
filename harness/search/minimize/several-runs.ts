/**
 * Minimizes a violation. Some violations depend on a race that disappears when anything else is removed, so their runs
 * stay large. Another run with the same anomaly is often easy to minimize. So if the first run is not small enough
 * after part of the time, other runs are searched and minimized in the remaining time.
 */
import { isSmallEnough, measureExcessSize } from './size.ts'
import type { Violation } from './violation.ts'

export interface SeveralRunsOptions {
  /** The current time, ms. */
  readonly now: () => number
  /** Time limit for everything, ms. */
  readonly limitMs: number
  /** Minimizes a run until the deadline `until`, ms. */
  readonly shrink: (found: Violation, until: number) => Promise<Violation>
  /** Searches for another run with the same type of anomaly until the deadline `until`, ms. */
  readonly findNext: (until: number) => Promise<Violation | undefined>
  /** Called with every run before it is minimized. */
  readonly progress: (found: Violation) => void
}

/** A run before and after minimizing. */
export interface MinimizationResult {
  readonly first: Violation
  readonly smallest: Violation
}

/** Maximum number of violations that share the time. */
const MAX_VIOLATIONS = 3

/** Minimizes several runs with the same anomaly and returns the smallest. Stops at the first that is small enough. */
export const minimizeSeveralRuns = async (
  found: Violation,
  options: SeveralRunsOptions,
): Promise<MinimizationResult> => {
  const { now, limitMs, shrink, findNext, progress } = options
  const begun = now()
  const shareMs = limitMs / MAX_VIOLATIONS
  let best: MinimizationResult | undefined
  let first: Violation | undefined = found
  for (let nth = 1; first !== undefined; nth++) {
    progress(first)
    const smallest = await shrink(first, begun + shareMs * Math.min(nth, MAX_VIOLATIONS))
    if (best === undefined || measureExcessSize(smallest) < measureExcessSize(best.smallest)) best = { first, smallest }
    if (isSmallEnough(best.smallest) || now() >= begun + limitMs) break
    // Stop searching early enough to leave one share of the time for minimizing the smallest run further.
    const searchEnd = Math.min(now() + shareMs / 2, begun + limitMs - shareMs)
    first = await findNext(searchEnd)
  }
  if (isSmallEnough(best!.smallest) || now() >= begun + limitMs) return best!
  return { first: best!.first, smallest: await shrink(best!.smallest, begun + limitMs) }
}
