/** The results of `schism replay --branch`, and what follows from them. */

import { z } from 'zod'
import { countRunsNeeded, ERROR_RATE } from '../sequential-test.ts'
import { storedVersions } from './versions.ts'

/**
 * The file with the results of `schism replay --branch`: how many reruns that diverged at each moment showed the
 * anomaly.
 */
export const BRANCHES_FILE = 'branches.json'

export const branchesRecord = z.object({
  version: z.literal(storedVersions.branches),
  anomaly: z.string(),
  /** Sorted by time. */
  moments: z.array(z.object({ atS: z.number(), violations: z.int(), runs: z.int().positive() })),
})
export type BranchesRecord = z.infer<typeof branchesRecord>
export type BranchMoment = BranchesRecord['moments'][number]

/** One search makes about this many statistical tests, so the allowed error rate is divided among them. */
const TESTS_PER_SEARCH = 10

/**
 * Finds the time interval in which the anomaly became inevitable, from the results of branches (reruns that diverge
 * from the failing run at a given moment).
 *
 * `avoidable` is the last moment from which a branch escaped the anomaly. All later branches show it, but a few could
 * do so by chance. So `inevitable` is the first moment by which there are enough of them to pass the test in
 * `sequential-test.ts`. Either is undefined if the branches are inconclusive.
 *
 * Example: 6 of 8 branches from 1 s escape, so 12 branches in a row must show the anomaly. If all 8 from 2 s and all 8
 * from 3 s do, it became inevitable between 1 s and 3 s.
 */
export const findDecisiveInterval = (moments: readonly BranchMoment[]) => {
  // Skip the last moment. It is the original run, which was chosen because it fails and so would bias the test.
  const branches = moments.slice(0, -1)
  const later = branches.findLastIndex(({ violations, runs }) => violations < runs) + 1
  const earlier = addUp(branches.slice(0, later))
  const escapes = { runs: earlier.runs, violations: earlier.runs - earlier.violations }
  let missing = countRunsNeeded(escapes, ERROR_RATE / TESTS_PER_SEARCH)
  const inevitable = branches.slice(later).find(({ runs }) => {
    missing -= runs
    return missing <= 0
  })
  return { avoidable: branches[later - 1], inevitable, earlier }
}

const addUp = (moments: readonly BranchMoment[]) => ({
  violations: moments.reduce((sum, { violations }) => sum + violations, 0),
  runs: moments.reduce((sum, { runs }) => sum + runs, 0),
})

/** Says in one or two sentences when the anomaly became inevitable. */
export const describeBranches = ({ anomaly, moments }: BranchesRecord): string => {
  const { avoidable, inevitable, earlier } = findDecisiveInterval(moments)
  if (avoidable !== undefined && inevitable !== undefined)
    return (
      `The anomaly ${anomaly} became inevitable between ${avoidable.atS} s and ${inevitable.atS} s. ` +
      `Until then, ${earlier.violations} of ${earlier.runs} branches show it; from then on, all do.`
    )
  if (avoidable !== undefined)
    return `At ${avoidable.atS} s, a branch still avoided ${anomaly}. A larger --budget finds when it became inevitable.`
  const [first] = moments
  return first?.atS === 0 && first.runs >= 4
    ? `All ${first.runs} branches from the start show ${anomaly}: small changes of timing do not prevent it.`
    : 'The branches show no step yet. A larger --budget plays more of them.'
}
