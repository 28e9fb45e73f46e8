/** An application or a single server. Its bugs need a fault at the right place, so the sweep comes first. */
import type { Policy } from './policy.ts'

export const LEVEL_SHARES = { 0: Infinity, 1: 100, 2: 20, 3: 8 }

export const application: Policy = {
  configurationShare: 7,
  sweepShare: 8,
  roundShare: 1.5,
  shareOfLevel: (open) => LEVEL_SHARES[open],
  canEnd: true,
  hasLevelZero: true,
  areRoundsLate: true,
  seeksDataRaces: true,
  leastLevel: 1,
  hasFullRuns: true,
  confirmsOn: 'docker',
}
