/** The error of a wall clock on virtual time. */
import type { Skew } from '../../../plugin/capabilities/clocks.ts'

export interface ActiveSkew {
  readonly skew: Skew
  /** When it began, in ns. */
  readonly since: number
}

/** Returns how far a clock with these skews is ahead at the time `now`, which is in ns. */
export const sumSkewsMs = (skews: Iterable<ActiveSkew>, now: number): number => {
  let offset = 0
  for (const { skew, since } of skews) {
    const passedMs = (now - since) / 1e6
    if (skew.kind === 'jump') offset += skew.ms
    else if (skew.kind === 'drift') offset += (passedMs * skew.ppm) / 1e6
    else if (Math.floor(passedMs / skew.periodMs) % 2 === 0) offset += skew.ms
  }
  return offset
}
