/**
 * Finds the moment at which a violation became inevitable.
 *
 * A branch replays the run exactly up to a given moment, then continues with different timing. Branches that start
 * before the decisive race can escape the anomaly; branches that start after it cannot. The search bisects the interval
 * between the last moment from which a branch escaped and the next moment tried. Once that interval is narrow enough,
 * it runs more branches from the later moments, in case they all showed the anomaly by chance.
 *
 * Example: a run lasts 8 s and the race is decided at 3.2 s. A branch from 0 s escapes, so the search tries 4 s (no
 * escape), 2 s (escape), 3 s (escape), 3.5 s (no escape), and so on.
 *
 * Cost: about log2(run length / `PRECISION_S`) batches to bisect, and at most `MAX_BATCHES` batches in total.
 */
import { type BranchMoment, findDecisiveInterval } from '../../../results/contracts/branches.ts'
import type { ViolationCount } from '../../../results/sequential-test.ts'

export interface BranchOptions {
  /** The end of the run, in seconds. */
  readonly endS: number
  /** Executes one branch for each seed, and counts those with a verdict and those that show the anomaly. */
  readonly measure: (atS: number, seeds: readonly number[]) => Promise<ViolationCount>
  readonly isOver: () => boolean
}

/** How many branches run in one batch. One moment gets at most `MAX_BRANCHES`. */
const BATCH = 4
const MAX_BRANCHES = 12
/**
 * The precision of the search, s. A branch starts up to 30 ms late, when the CPU next pauses, so a finer search would
 * not help.
 */
const PRECISION_S = 0.06
const MAX_BATCHES = 50

export const exploreBranches = async (options: BranchOptions): Promise<BranchMoment[]> => {
  const { endS, measure, isOver } = options
  // The original run is one measurement already: a branch from its very end always fails.
  const moments = [{ atS: endS, violations: 1, runs: 1 }]
  for (let batch = 0; batch < MAX_BATCHES && !isOver(); batch++) {
    const atS = chooseMoment(moments, endS)
    if (atS === undefined) break
    const moment = moments.find((one) => one.atS === atS) ?? { atS, violations: 0, runs: 0 }
    const seeds = Array.from({ length: BATCH }, (_, nth) => 1 + batch * BATCH + nth)
    const { violations, runs } = await measure(atS, seeds)
    moment.violations += violations
    moment.runs += runs
    if (moment.runs === 0) break
    if (!moments.includes(moment)) moments.push(moment)
    moments.sort((a, b) => a.atS - b.atS)
  }
  return moments
}

const chooseMoment = (moments: readonly BranchMoment[], endS: number): number | undefined => {
  if (moments.length === 1) return 0
  const { avoidable, inevitable } = findDecisiveInterval(moments)
  const later = moments.filter(({ atS }) => atS > (avoidable?.atS ?? -1))
  const next = later[0]!
  if (avoidable !== undefined && next.atS - avoidable.atS > PRECISION_S)
    return Math.round((avoidable.atS + next.atS) * 500) / 1000
  // Run more branches from the later moments: so far they may all have shown the anomaly by chance.
  const lastS = inevitable?.atS ?? endS
  return later.find(({ atS, runs }) => atS < lastS && runs < MAX_BRANCHES)?.atS
}
