/** The strategies of a hunt, and their shares of the work. `docs/concepts/hunts.md` explains them. */
import { type ChooserState, GUIDE_MEMORY_LENGTH } from '../../../results/contracts/hunt-memory.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { backends, isQuick } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { measureSweep } from '../loop/levels.ts'
import type { RunChooser } from '../loop/search.ts'
import type { Level, Priorities } from '../sweep/agenda.ts'
import { Sweep } from '../sweep/sweep.ts'
import { ConfigurationSampler } from './configurations.ts'
import { drawRun, type Hunt, hasPerformanceGoals, hasUserSchedule } from './draw.ts'
import { Knowledge } from './knowledge.ts'
import { type HuntLevel, LeastSearch } from './least.ts'
import { RoundPlanner } from './rounds.ts'
import { type ChosenRun, type Seeds, type Strategy, StrategyScheduler } from './scheduler.ts'
import { findLightOptions, Variety } from './variety.ts'

export interface ChooserOptions {
  /** Whether runs may have another length than `hunt.timeLimitS`, because the user has set no time limit. */
  readonly isTimeLimitOpen?: boolean
  /** Whether each run must depend on its seed alone. */
  readonly hasFixedSeeds?: boolean
  /** The hunt ends with this level of the systematic search. Level 0 only lowers its least search. */
  readonly level?: HuntLevel | undefined
  readonly isShard?: boolean
  readonly priorities?: Priorities
  /** All shards have the same samples, whatever each remembers. The offset moves their other seeds. */
  readonly seedOffset?: number
  readonly sampleSeed?: number
}

/** An ordinary run takes less than a tenth of its limit. One that spins must not use up the budget of the hunt. */
const limitWork = ({ run, ...chosen }: ChosenRun, catalog: Catalog): ChosenRun => {
  if (!backends[run.backend].recordsEvents) return { run, ...chosen }
  const light = Object.entries(findLightOptions(run.workload, catalog))
  const perCall = light.every(([name, value]) => run.options[name] === value) ? 1000 : 4000
  const lengthS = run.timeLimitS + 5 * (run.schedule.checkpoints?.length ?? 0)
  const maxSystemCalls = Math.round(perCall * Math.max(20, lengthS) * Math.max(50, run.rate))
  return { ...chosen, run: { ...run, schedule: { maxSystemCalls, ...run.schedule } } }
}

/**
 * Draws each run from its seed. In the simulation, some runs keep to the faults that the least search still lacks.
 * @param refusal why the other strategies have no runs
 */
const createRandomChooser = (
  hunt: Hunt,
  takeSeed: () => number,
  catalog: Catalog,
  { level, hasFixedSeeds }: ChooserOptions,
  refusal?: string,
): RunChooser => {
  const knowledge = new Knowledge(hunt, catalog)
  const least = new LeastSearch(knowledge, {
    level,
    isPlanned: false,
    sweep: new Sweep(knowledge),
    samples: refusal ?? '',
  })
  const draw = (): ChosenRun => {
    const faults = hasFixedSeeds || hasUserSchedule(hunt) ? [] : least.listDue()
    return limitWork({ run: drawRun(faults[0] ? { ...hunt, faults } : hunt, takeSeed(), catalog) }, catalog)
  }
  const scheduler = new StrategyScheduler([
    ...(refusal
      ? ['configurations', 'systematic', 'rounds'].map((name) => ({ name, share: () => 1, next: () => refusal }))
      : []),
    { name: 'random', share: () => 1, next: draw },
  ])
  return {
    next: () => least.follow(scheduler.next()),
    isBelowLeast: () => least.isOpen,
    summarize: () => ({ strategies: scheduler.accounts, least: least.summarize(undefined), learned: [] }),
  }
}

/** Creates the chooser of a hunt. @param state is updated in place. A simulation needs only the seed */
export const createChooser = (
  hunt: Hunt,
  state: ChooserState,
  catalog: Catalog,
  options: ChooserOptions = {},
): RunChooser => {
  const {
    isTimeLimitOpen = false,
    hasFixedSeeds,
    level,
    isShard = false,
    priorities,
    seedOffset = 0,
    sampleSeed,
  } = options
  const takeNew = (): number => (state.nextSeed++ + seedOffset) % (MAX_SEED + 1)
  const onlyRandom = (refusal?: string) => createRandomChooser(hunt, takeNew, catalog, options, refusal)
  if (isQuick(hunt.backend)) return onlyRandom()
  if (hasFixedSeeds) return onlyRandom('with --seeds, each run depends on its seed alone')
  if (hasUserSchedule(hunt)) return onlyRandom('you have said when or where the faults act')
  const { tried = {}, failoversS = [] } = state.guide ?? {}
  const seeds: Seeds = { shared: takeNew(), takeNew }
  const knowledge = new Knowledge(hunt, catalog, [...failoversS])
  const variety = new Variety(hunt, catalog, new Map(Object.entries(tried)))
  const sweep = new Sweep(knowledge, priorities)
  const samples = new ConfigurationSampler(knowledge, variety, { takeNew, shared: sampleSeed ?? seeds.shared }, sweep)
  const sampled = backends[hunt.backend].recordsEvents ? samples : 'it needs virtual time'
  const least = new LeastSearch(knowledge, { level, isShard, isPlanned: true, sweep, samples: sampled })
  const rounds = new RoundPlanner(knowledge, variety, seeds, isTimeLimitOpen && !hasPerformanceGoals(hunt))
  const drawRandom = (): ChosenRun | string => {
    if (rounds.isPossible) return 'it only stands in for rounds'
    const usual = { nodes: variety.sizes[0]!, workload: variety.takeWorkload('random run of') }
    const { rate } = backends[hunt.backend].recordsEvents ? { rate: 30, ...hunt } : hunt
    const due = least.listDue()
    const faults = due.length > 0 ? due : undefined
    return { run: drawRun({ ...knowledge.hunt, ...usual, ...omitUndefined({ rate, faults }) }, takeNew(), catalog) }
  }
  const { policy } = knowledge
  // With several workloads, there is always another option to try. Their first level is still due.
  const canEnd = policy.canEnd && variety.workloads.length === 1
  const shareOfSweep = (open: Level = 3): number =>
    canEnd || level || (policy.canEnd && open <= 1) ? policy.shareOfLevel(open, level) : policy.sweepShare
  const fullRuns = { share: () => policy.roundShare, isUrgent: () => least.isUrgent }
  const strategies: Strategy[] = [
    {
      name: 'configurations',
      share: () => (samples.isUrgent ? Infinity : policy.configurationShare / (samples.isExhausted ? 12 : 1)),
      next: () => samples.next(),
    },
    { name: 'systematic', share: () => shareOfSweep(sweep.agenda.level), next: () => sweep.next() },
    { name: 'rounds', ...fullRuns, isLate: policy.areRoundsLate, next: () => rounds.next(least.listDue()) },
    { name: 'random', ...fullRuns, isLate: true, next: drawRandom },
  ]
  const scheduler = new StrategyScheduler(strategies, (run, result) => {
    knowledge.learn(run, result)
    sweep.noteRunner(run, result)
    const failoversS = knowledge.failoversS.slice(-GUIDE_MEMORY_LENGTH)
    state.guide = { tried: Object.fromEntries(variety.tried), failoversS }
  })
  return {
    next() {
      const chosen = limitWork(scheduler.next(), catalog)
      return least.follow({ ...chosen, isLoneReplica: !variety.sizes.includes(chosen.run.nodes) })
    },
    hasEnded() {
      if (!policy.hasFullRuns) {
        const last = level && !least.lacksFaults ? level : 3
        return !samples.isUrgent && (sweep.agenda.level ?? Infinity) > last
      }
      if (least.isOpen) return false
      if (level) return samples.hasSampled && (sweep.hasEnded(level) || sweep.calls.length === 0)
      return canEnd && (sweep.hasEnded() || knowledge.lacksData) && samples.isExhausted && !rounds.hasUntried
    },
    isBelowLeast: () => least.isOpen,
    listCases: () => sweep.agenda.listCases(),
    listSurvived: () => sweep.agenda.listSurvived(),
    summarize() {
      const covered = measureSweep(sweep, samples.lacksSamples)
      return {
        strategies: scheduler.accounts,
        sweep: covered,
        least: least.summarize(covered),
        learned: knowledge.describe(),
      }
    },
  }
}
