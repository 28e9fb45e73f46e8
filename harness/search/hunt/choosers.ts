/** The ways in which a hunt chooses its runs. A campaign has its own, in `seed-chooser.ts`. */

import { MAX_SEED } from '../../../results/run-parameters.ts'
import type { Catalog } from '../../base/catalog.ts'
import { backends } from '../../run/backends.ts'
import { drawRun, type Hunt, hasOwnSchedule } from './draw.ts'
import { FocusChooser } from './focus.ts'
import { CoverageGuide } from './guide.ts'
import type { RunChooser } from './search.ts'

const countFrom = (first: number): (() => number) => {
  let next = first
  return () => next++ % (MAX_SEED + 1)
}

/** Plans one run per consecutive seed. Each run depends only on its seed, so the hunt is repeatable. */
export const createSeedOrderChooser = (
  hunt: Hunt,
  firstSeed: number,
  catalog: Catalog,
): RunChooser => {
  const nextSeed = countFrom(firstSeed)
  return { next: () => drawRun(hunt, nextSeed(), catalog), learn: () => {} }
}

/**
 * Plans runs with feedback. If a run reaches new coverage in the simulation, later runs reuse that run's configuration.
 * On other backends, `guide.ts` plans the runs.
 * @param isTimeLimitOpen whether runs may get longer than `hunt.timeLimitS`, because the user has set no time limit
 */
export const createGuidedChooser = (
  hunt: Hunt,
  firstSeed: number,
  catalog: Catalog,
  isTimeLimitOpen = false,
): RunChooser => {
  if (hasOwnSchedule(hunt)) return createSeedOrderChooser(hunt, firstSeed, catalog)
  const nextSeed = countFrom(firstSeed)
  if (!backends[hunt.cluster].isInMemory) {
    const guide = new CoverageGuide(hunt, catalog, isTimeLimitOpen)
    return {
      next: () => guide.planNext(nextSeed()),
      learn: (run, { activity }) => guide.learn(run, activity ?? { situations: [] }),
    }
  }
  const focus = new FocusChooser()
  return {
    next: () => {
      const seed = nextSeed()
      return drawRun({ ...hunt, ...focus.choose(seed) }, seed, catalog)
    },
    learn: ({ workload, nodes }, { activity }) => {
      if (activity === undefined) return
      focus.learn({ workload, nodes, faults: Object.keys(activity.faults) }, activity.situations)
    },
  }
}
