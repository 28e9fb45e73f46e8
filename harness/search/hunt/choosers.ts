/** Chooses the runs of hunts and campaigns. */

import type { CampaignRecord } from '../../../results/campaign.ts'
import { MAX_SEED } from '../../../results/run-parameters.ts'
import { isQuick } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { monotonicMs } from '../../base/clock.ts'
import { listSweptFaults, Sweep } from '../sweep/sweep.ts'
import { drawRun, type Hunt, hasUserSchedule } from './draw.ts'
import { FocusChooser } from './focus.ts'
import { CoverageGuide } from './guide.ts'
import { isReplicated } from './knowledge.ts'
import { withRaceRuns } from './races.ts'
import type { RunChooser } from './search.ts'

/** Where a chooser continues. A hunt starts with only a seed; a campaign saves this state between its sessions. */
export type ChooserState = Pick<CampaignRecord, 'nextSeed' | 'guide'>

const takeSeed = (state: ChooserState): number => state.nextSeed++ % (MAX_SEED + 1)

/** Plans one run per consecutive seed. Each run depends only on its seed, so the hunt is repeatable. */
export const createSeedOrderChooser = (hunt: Hunt, state: ChooserState, catalog: Catalog): RunChooser => ({
  next: () => drawRun(hunt, takeSeed(state), catalog),
  learn: () => {},
})

/**
 * The share of the budget that the systematic search has to itself, and its time after that for each second of random
 * runs. Bugs of replicated systems more often need random runs.
 */
const SHARES = {
  application: { headStart: 0.5, later: 1 },
  replicated: { headStart: 0.05, later: 0.25 },
}
/** From this rank on, its runs are no likelier to find a bug than random ones, and its head start ends. */
const UNLIKELY_RANK = 2
/** What a random run on virtual time usually takes, ms. */
const RANDOM_RUN_MS = 20_000

/**
 * Adds the systematic search to a chooser of random runs, where the hunt allows it. It goes first, and then the two
 * share the time.
 * @param budgetMs the time limit of the hunt
 */
export const withSweep = (
  chooser: RunChooser,
  { hunt, catalog, budgetMs }: { readonly hunt: Hunt; readonly catalog: Catalog; readonly budgetMs: number },
  state: ChooserState,
): RunChooser => {
  if (listSweptFaults(hunt, catalog).size === 0) return chooser
  const sweep = new Sweep(hunt, catalog, state.nextSeed)
  const share = SHARES[isReplicated(hunt, catalog.systems.get(hunt.system)!) ? 'replicated' : 'application']
  // The head start begins after the first run, which only records calls, and may wait minutes for its images.
  let aloneUntil = Infinity
  /** How much more time the systematic runs have had than the random ones, since its head start. */
  let leadMs = 0
  let randomRuns = 0
  const isAlone = (): boolean => monotonicMs() < aloneUntil && sweep.rank < UNLIKELY_RANK
  return {
    ...chooser,
    next: () => {
      // A random run is long, so its time must count before it has ended.
      const run = isAlone() || leadMs < share.later * randomRuns * RANDOM_RUN_MS ? sweep.next() : undefined
      if (run === undefined) randomRuns++
      return run ?? chooser.next()
    },
    isSystematic: (run) => sweep.owns(run),
    learn: (run, result) => {
      if (sweep.owns(run)) {
        aloneUntil = Math.min(aloneUntil, monotonicMs() + budgetMs * share.headStart)
        if (!isAlone()) leadMs += result.tookMs
        return sweep.learn(run, result)
      }
      randomRuns--
      leadMs -= share.later * result.tookMs
      return chooser.learn(run, result)
    },
    measureSweep: () => sweep.measure(),
  }
}

/**
 * Plans runs with feedback. If a run reaches new coverage in the simulation, later runs reuse that run's configuration.
 * On other backends, `guide.ts` plans the runs.
 * @param state is updated in place. A simulation needs only the seed, because it learns the rest again within seconds
 * @param isTimeLimitOpen whether runs may get longer than `hunt.timeLimitS`, because the user has set no time limit
 */
export const createGuidedChooser = (
  hunt: Hunt,
  state: ChooserState,
  catalog: Catalog,
  isTimeLimitOpen = false,
): RunChooser => {
  if (hasUserSchedule(hunt)) return createSeedOrderChooser(hunt, state, catalog)
  if (!isQuick(hunt.backend)) {
    const guide = new CoverageGuide(hunt, catalog, isTimeLimitOpen)
    if (state.guide) guide.restore(state.guide)
    const guided: RunChooser = {
      next: () => {
        const run = guide.planNext(takeSeed(state))
        state.guide = guide.memory
        return run
      },
      needsRecording: () => guide.knowledge.needsRecording,
      learn: (run, { activity, recording }) => {
        guide.learn(run, activity ?? { situations: [] }, recording)
        state.guide = guide.memory
      },
      describeRun: (seed, nodes) => guide.describeRun(seed, nodes),
      describeSystem: () => guide.knowledge.describe(),
    }
    return withRaceRuns(guided, hunt, () => takeSeed(state), catalog)
  }
  const focus = new FocusChooser()
  return {
    next: () => {
      const seed = takeSeed(state)
      return drawRun({ ...hunt, ...focus.choose(seed) }, seed, catalog)
    },
    learn: ({ workload, nodes }, { activity }) => {
      if (activity === undefined) return
      focus.learn({ workload, nodes, faults: Object.keys(activity.faults) }, activity.situations)
    },
  }
}
