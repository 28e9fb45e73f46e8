/** The strategies of a hunt, and their shares of the work. `docs/concepts/hunts.md` explains them. */

import type { CampaignRecord } from '../../../results/campaign.ts'
import type { RunRecord } from '../../../results/run.ts'
import { MAX_SEED } from '../../../results/run-parameters.ts'
import { isQuick } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import { Sweep } from '../sweep/sweep.ts'
import { ConfigurationSampler } from './configurations.ts'
import { drawRun, type Hunt, hasUserSchedule } from './draw.ts'
import { FocusChooser } from './focus.ts'
import { FullRunPlanner } from './full-runs.ts'
import { RacePlanner } from './races.ts'
import { restorePasses, type Strategy, StrategyScheduler, USUAL_WORK } from './scheduler.ts'
import type { RunChooser } from './search.ts'

/** Bugs of replicas mostly need a failover. Those of an application or one server need a fault at the right place. */
const SHARES = {
  configurations: { replicated: 4, other: 8 },
  systematic: { replicated: 4, other: 16 },
  survey: { replicated: 4, other: 3 },
  rounds: { replicated: 8, other: 1 },
  scenarios: { replicated: 4, other: 1 },
  random: { replicated: 4, other: 2 },
  races: { replicated: 1, other: 2 },
}
type Name = keyof typeof SHARES

/** Where a chooser continues. A hunt starts with only a seed; a campaign saves this state between its sessions. */
export type ChooserState = Pick<CampaignRecord, 'nextSeed' | 'guide'>

export interface ChooserOptions {
  /** Whether runs may get longer than `hunt.timeLimitS`, because the user has set no time limit. */
  readonly isTimeLimitOpen?: boolean
  /** Whether each run must depend on its seed alone. */
  readonly hasFixedSeeds?: boolean
}

const toSeed = (count: number): number => count % (MAX_SEED + 1)

/**
 * Creates the chooser of a hunt or a campaign.
 * @param state is updated in place. A simulation needs only the seed, because it learns the rest again within seconds
 */
export const createChooser = (
  hunt: Hunt,
  state: ChooserState,
  catalog: Catalog,
  { isTimeLimitOpen = false, hasFixedSeeds = false }: ChooserOptions = {},
): RunChooser => {
  const fixed = hasFixedSeeds
    ? 'with --seeds, each run depends on its seed alone'
    : hasUserSchedule(hunt) && 'you have said when or where the faults act'
  if (!fixed && !isQuick(hunt.backend)) return createLearningChooser(hunt, state, catalog, isTimeLimitOpen)
  const others = Object.keys(SHARES).filter((name) => name !== 'random')
  const scheduler = new StrategyScheduler([
    ...(fixed && !isQuick(hunt.backend) ? others.map((name) => ({ name, share: 1, next: () => fixed })) : []),
    createSeededStrategy(hunt, state, catalog, fixed ? undefined : new FocusChooser()),
  ])
  return { next: () => scheduler.next(), summarize: () => ({ strategies: scheduler.accounts, sweep: [], learned: [] }) }
}

const createSeededStrategy = (hunt: Hunt, state: ChooserState, catalog: Catalog, focus?: FocusChooser): Strategy => ({
  name: 'random',
  share: 1,
  next: () => {
    const seed = toSeed(state.nextSeed++)
    const run = drawRun({ ...hunt, ...focus?.choose(seed) }, seed, catalog)
    return { run, learn: ({ activity }) => activity && focus?.learn(run, activity) }
  },
})

const createLearningChooser = (hunt: Hunt, state: ChooserState, catalog: Catalog, isOpen: boolean): RunChooser => {
  const planner = new FullRunPlanner(hunt, catalog, isOpen, state.guide)
  const { knowledge } = planner
  const sweep = new Sweep(hunt, catalog)
  const samples = new ConfigurationSampler(
    hunt,
    catalog,
    state.nextSeed,
    sweep.explore.bind(sweep),
    state.guide?.samples,
  )
  const races = new RacePlanner(hunt, catalog)
  const passes = restorePasses(state.guide?.passes ?? {})
  const save = (): void => {
    state.guide = { ...planner.memory, samples: samples.count, passes }
  }
  const withShare = (name: Name) => ({ name, share: SHARES[name][knowledge.isReplicated ? 'replicated' : 'other'] })
  const withFullRuns = (name: Name, plan: (seed: number) => RunRecord | string): Strategy => ({
    ...withShare(name),
    next: () => {
      const run = plan(toSeed(state.nextSeed))
      if (typeof run === 'string') return run
      state.nextSeed++
      planner.count(run)
      const learn = (result: RunResult): void => {
        knowledge.learn(run, result.activity ?? {}, result.recording)
        races.learn(run, result)
        save()
      }
      return { run, isRecorded: knowledge.needsRecording, learn }
    },
  })
  // One full run of an application costs as much as its likeliest small runs together.
  const handicap = knowledge.isReplicated ? 0 : USUAL_WORK.full
  const scheduler = new StrategyScheduler(
    [
      { ...withShare('configurations'), isUrgent: () => samples.hasUntriedBasics, next: () => samples.next() },
      { ...withShare('systematic'), next: () => sweep.next() },
      { ...withFullRuns('survey', (seed) => planner.planSurvey(seed)), handicap },
      withFullRuns('rounds', (seed) => planner.planRounds(seed)),
      withFullRuns('races', (seed) => races.plan(seed)),
      { ...withFullRuns('random', (seed) => planner.planRandom(seed)), handicap },
      { ...withFullRuns('scenarios', (seed) => planner.planScenario(seed)), handicap },
    ],
    passes,
  )
  return {
    next: () => {
      const chosen = scheduler.next()
      save()
      return chosen
    },
    summarize: () => ({ strategies: scheduler.accounts, sweep: sweep.measure(), learned: knowledge.describe() }),
  }
}
