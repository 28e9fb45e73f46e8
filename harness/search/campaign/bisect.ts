/**
 * Finds the first build that reproduces a finding, like `git bisect` for a flaky test.
 *
 * It first runs the newest build, to estimate how often the finding reproduces. Then it does a binary search. A build
 * is bad after one violation, and good after more clean runs than that rate can explain (`results/sequential-test.ts`).
 * A build whose runs give no verdict is skipped, and the search tries the nearest other build.
 *
 * If the calls of the finding can be searched (`../guard/check.ts`), that search decides for each build instead.
 *
 * Example: of builds 0 to 7, build 5 introduced a bug that shows in every run. Build 7 fails 5 of 5 runs. Build 3 is
 * good after 6 clean runs, build 5 is bad after one run, and build 4 is good. So the answer is 5.
 *
 * Without skipped builds it tests at most 1 + ⌈log₂ n⌉ of n builds. The rarer the finding, the more runs a good build
 * needs.
 */
import {
  type Conclusion,
  conclusionFromReason,
  deriveConclusion,
  outcomeOfReason,
  type Reason,
  VALID,
} from '../../../results/contracts/outcome.ts'
import {
  countRunsNeeded,
  describeNotReproduced,
  ERROR_RATE,
  type ViolationCount,
} from '../../../results/sequential-test.ts'
import type { Reproduction } from '../../executor/reproduction.ts'

export interface BuildMeasurement extends ViolationCount {
  /** Why the most recent inconclusive run got no verdict. */
  readonly reason?: Reason | undefined
  /** Set if a search of the finding's calls has decided, and no rate is needed. It says what that has shown. */
  readonly searched?: string
}

export interface BisectOptions<Build> {
  /** Oldest first; at least two. */
  readonly builds: readonly Build[]
  /** Runs the finding on one build, with new seeds, until `isEnough` returns true. */
  readonly measure: (build: Build, isEnough: (soFar: Reproduction) => boolean) => Promise<BuildMeasurement>
  /** The finding must reproduce at least once in this many runs of the newest build. */
  readonly maxRuns: number
  readonly report: (step: BisectionStep<Build>) => void
}

export interface BisectionStep<Build> {
  readonly build: Build
  readonly state: 'bad' | 'good' | 'skipped'
  readonly runs: number
  readonly says: string
  /** Why the build was skipped. */
  readonly reason?: Reason
}

export type Bisection<Build> = { readonly steps: readonly BisectionStep<Build>[] } & (
  | { readonly result: 'not-reproduced' | 'always' }
  | {
      readonly result: 'found'
      readonly lastGood: Build
      /** The first bad build, and any untestable builds just before it: any of them may have introduced the bug. */
      readonly firstBad: readonly Build[]
    }
)

/** The rate is estimated from this many violations of the newest build. More would cost more runs than they save. */
const VIOLATIONS_FOR_RATE = 5
/** A build is skipped when its runs without a verdict outnumber the others by this many. */
const MAX_EXTRA_UNJUDGED = 3

export const bisect = async <Build>(options: BisectOptions<Build>): Promise<Bisection<Build>> => {
  const { builds, maxRuns, report } = options
  const steps: BisectionStep<Build>[] = []
  // Each step could call a bad build good, so the error rate is divided among the steps (Bonferroni correction).
  const errorRate = ERROR_RATE / (1 + Math.ceil(Math.log2(builds.length)))
  let rate: ViolationCount | undefined
  const note = (step: BisectionStep<Build>): BisectionStep<Build>['state'] => {
    steps.push(step)
    report(step)
    return step.state
  }
  const test = async (place: number): Promise<BisectionStep<Build>['state']> => {
    const build = builds[place]!
    const limit = rate
      ? { violations: 1, runs: countRunsNeeded(rate, errorRate) }
      : { violations: VIOLATIONS_FOR_RATE, runs: maxRuns }
    const { violations, runs, reason, searched } = await options.measure(build, (soFar) => isEnough(soFar, limit))
    if (searched !== undefined) {
      const state = violations > 0 ? 'bad' : reason ? 'skipped' : 'good'
      return note({ build, state, runs, says: searched, ...(reason && { reason }) })
    }
    // A build counts as good only after enough runs that had a verdict.
    const state = violations > 0 ? 'bad' : runs >= limit.runs ? 'good' : 'skipped'
    const absence = rate ? describeNotReproduced(runs, rate) : `not seen in ${runs} runs`
    const says =
      violations > 0
        ? `seen in ${violations} of ${runs} runs`
        : state === 'good'
          ? absence
          : (reason?.message ?? absence)
    // Update the estimated rate with every bad build, because older builds may reproduce the finding less often.
    if (violations > 0) rate = { violations: violations + (rate?.violations ?? 0), runs: runs + (rate?.runs ?? 0) }
    const cost = steps.length === 0 && rate ? `; a good build will need ${countRunsNeeded(rate, errorRate)} runs` : ''
    return note({ build, state, runs, says: says + cost, ...(state === 'skipped' && reason && { reason }) })
  }
  let [good, bad] = [-1, builds.length - 1]
  if ((await test(bad)) !== 'bad') return { steps, result: 'not-reproduced' }
  const skipped = new Set<number>()
  for (;;) {
    const distance = (place: number): number => Math.abs(place - (good + bad) / 2)
    const [next] = [...builds.keys()]
      .filter((place) => good < place && place < bad && !skipped.has(place))
      .sort((a, b) => distance(a) - distance(b))
    if (next === undefined) break
    const state = await test(next)
    if (state === 'bad') bad = next
    else if (state === 'good') good = next
    else skipped.add(next)
  }
  if (good < 0) return { steps, result: 'always' }
  const firstBad = builds.slice(good + 1, bad + 1)
  return { steps, result: 'found', lastGood: builds[good]!, firstBad }
}

/**
 * Stops at `limit.violations`. Gives up after `limit.runs` runs with a verdict, plus as many again for each violation
 * seen, or when too many runs have no verdict.
 */
const isEnough = ({ violations, runs, unjudged }: Reproduction, limit: ViolationCount): boolean =>
  violations >= limit.violations || runs >= limit.runs * (1 + violations) || unjudged >= runs + MAX_EXTRA_UNJUDGED

/** A bisection is valid if it narrows the cause down to exactly one build. */
export const concludeBisection = (bisection: Bisection<unknown>, message: string): Conclusion => {
  if (bisection.result === 'found' && bisection.firstBad.length === 1) return VALID
  // If even the newest build cannot be run, the cause is not in the builds.
  const { reason } = bisection.steps[0]!
  if (reason !== undefined && outcomeOfReason(reason) === 'error') return deriveConclusion([reason])
  return conclusionFromReason(bisection.result === 'not-reproduced' ? 'not-reproduced' : 'undecided', message)
}
