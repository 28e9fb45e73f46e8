/**
 * Finds the first of a series of builds that shows a finding, by binary search. A finding may show only in some runs, so each
 * build gets the sequential test of `results/sequential-test.ts`: it is bad after one violation, and good after enough runs without one.
 */
import {
  countRunsNeeded,
  describeAbsence,
  ERROR_RATE,
  type Share,
} from '../../results/sequential-test.ts'

/** One run of the finding: whether it showed the anomaly, or why it has no verdict. */
export type Attempt = boolean | { readonly problem: string }

export interface BisectOptions<Build> {
  /** Oldest first; at least two. */
  readonly builds: readonly Build[]
  /** Prepares a build. Returns a function that plays the finding on it with a new seed, or why the build cannot be tested. */
  readonly prepare: (build: Build) => Promise<(() => Promise<Attempt>) | string>
  /** The finding must show at least once in so many runs of the last build. */
  readonly mostRuns: number
  readonly report: (step: Step<Build>) => void
}

export interface Step<Build> {
  readonly build: Build
  readonly state: 'bad' | 'good' | 'skipped'
  readonly runs: number
  readonly says: string
}

export type Bisection<Build> = { readonly steps: readonly Step<Build>[] } & (
  | { readonly outcome: 'not-reproduced' | 'always' }
  | {
      readonly outcome: 'found'
      readonly lastGood: Build
      /** More than one if builds before the first bad one could not be tested. */
      readonly firstBad: readonly Build[]
    }
)

/** Violations of the last build from which its rate is estimated. More would cost more runs than they save. */
const MEASURED = 5
/** A build is skipped after so many runs without a verdict in a row. */
const MOST_PROBLEMS = 3

export const bisect = async <Build>(options: BisectOptions<Build>): Promise<Bisection<Build>> => {
  const { builds, mostRuns, report } = options
  const steps: Step<Build>[] = []
  // Any of the tests could call a bad build good.
  const errorRate = ERROR_RATE / (1 + Math.ceil(Math.log2(builds.length)))
  let rate: Share | undefined
  const test = async (place: number): Promise<Step<Build>['state']> => {
    const build = builds[place]!
    const limit = rate
      ? { violations: 1, runs: countRunsNeeded(rate, errorRate) }
      : { violations: MEASURED, runs: mostRuns }
    const { problem, ...seen } = await playUntil(await options.prepare(build), limit)
    const { violations, runs } = seen
    const state = violations > 0 ? 'bad' : problem === undefined ? 'good' : 'skipped'
    const absence = rate ? describeAbsence(runs, rate) : `not seen in ${runs} runs`
    const says = violations > 0 ? `seen in ${violations} of ${runs} runs` : (problem ?? absence)
    // Older builds may show the finding less often than the last one, so every bad build corrects the estimate.
    if (violations > 0)
      rate = { violations: violations + (rate?.violations ?? 0), runs: runs + (rate?.runs ?? 0) }
    const cost =
      steps.length === 0 && rate
        ? `; a good build will need ${countRunsNeeded(rate, errorRate)} runs`
        : ''
    steps.push({ build, state, runs, says: says + cost })
    report(steps.at(-1)!)
    return state
  }
  let [good, bad] = [-1, builds.length - 1]
  if ((await test(bad)) !== 'bad') return { steps, outcome: 'not-reproduced' }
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
  if (good < 0) return { steps, outcome: 'always' }
  const firstBad = builds.slice(good + 1, bad + 1)
  return { steps, outcome: 'found', lastGood: builds[good]!, firstBad }
}

/** Plays until there are so many violations. Gives up after so many runs with a verdict, for each violation that it still needs. */
const playUntil = async (
  play: (() => Promise<Attempt>) | string,
  limit: Share,
): Promise<Share & { readonly problem?: string }> => {
  const seen = { violations: 0, runs: 0 }
  if (typeof play === 'string') return { ...seen, problem: play }
  for (
    let problems = 0;
    seen.violations < limit.violations && seen.runs < limit.runs * (1 + seen.violations);
  ) {
    const attempt = await play()
    if (typeof attempt === 'boolean') {
      seen.runs++
      seen.violations += Number(attempt)
      problems = 0
    } else if (++problems === MOST_PROBLEMS) return { ...seen, ...attempt }
  }
  return seen
}
