/**
 * Finds when a violation became inevitable. A branch repeats the run exactly up to a moment and continues with another
 * disturbance. The share of branches that still show the anomaly rises where the decisive race was lost, so the search
 * keeps halving the interval after the last moment from which a branch escaped.
 */
import { type BranchMoment, findDecisiveInterval } from '../../results/machine.ts'
import type { Share } from '../../results/sequential-test.ts'

export interface BranchOptions {
  /** The end of the run, s. */
  readonly endS: number
  /** Executes one branch for each seed, and counts those with a verdict and those that show the anomaly. */
  readonly measure: (atS: number, seeds: readonly number[]) => Promise<Share>
  readonly isOver: () => boolean
}

/** Branches that a moment gets at a time, and at most. */
const BATCH = 4
const MOST_BRANCHES = 12
/** A branch begins at the next pause of the processor, up to 30 ms later; s. */
const PRECISION_S = 0.06
const MOST_BATCHES = 50

export const exploreBranches = async (options: BranchOptions): Promise<BranchMoment[]> => {
  const { endS, measure, isOver } = options
  // The run itself is the only branch from its end.
  const moments = [{ atS: endS, violations: 1, runs: 1 }]
  for (let batch = 0; batch < MOST_BATCHES && !isOver(); batch++) {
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
  // More branches show whether all of them failed by chance.
  const lastS = inevitable?.atS ?? endS
  return later.find(({ atS, runs }) => atS < lastS && runs < MOST_BRANCHES)?.atS
}
