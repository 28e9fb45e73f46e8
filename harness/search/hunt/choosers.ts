/** Chooses the runs of hunts and campaigns. */

import type { CampaignRecord } from '../../../results/campaign.ts'
import { MAX_SEED } from '../../../results/run-parameters.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { drawRun, type Hunt, hasOwnSchedule } from './draw.ts'
import { FocusChooser } from './focus.ts'
import { CoverageGuide } from './guide.ts'
import type { RunChooser } from './search.ts'

/** Where a chooser continues. A hunt starts with only a seed; a campaign saves this state between its sessions. */
export type ChooserState = Pick<CampaignRecord, 'nextSeed' | 'guide'>

const takeSeed = (state: ChooserState): number => state.nextSeed++ % (MAX_SEED + 1)

/** Plans one run per consecutive seed. Each run depends only on its seed, so the hunt is repeatable. */
export const createSeedOrderChooser = (
  hunt: Hunt,
  state: ChooserState,
  catalog: Catalog,
): RunChooser => ({ next: () => drawRun(hunt, takeSeed(state), catalog), learn: () => {} })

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
  if (hasOwnSchedule(hunt)) return createSeedOrderChooser(hunt, state, catalog)
  if (!backends[hunt.backend].isInMemory) {
    const guide = new CoverageGuide(hunt, catalog, isTimeLimitOpen)
    if (state.guide) guide.restore(state.guide)
    return {
      next: () => {
        const run = guide.planNext(takeSeed(state))
        state.guide = guide.memory
        return run
      },
      learn: (run, { activity }) => {
        guide.learn(run, activity ?? { situations: [] })
        state.guide = guide.memory
      },
    }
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
