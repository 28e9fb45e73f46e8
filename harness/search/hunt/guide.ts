/**
 * Chooses the runs of a hunt or campaign of a real system or a program. Each run takes many seconds, so luck is
 * not enough:
 *
 * - The first runs try each fault once (`survey.ts`), and take turns with scenarios and with random runs.
 * - Each run gets the workload and the options that have been tried least (`variety.ts`).
 * - Scenarios aim at situations that random faults rarely produce (`scenarios.ts`). Later runs also aim at events that
 *   earlier runs have shown (`event-faults.ts`).
 * - As in a coverage-guided fuzzer, some runs mutate the schedule of an earlier run that showed something new: an
 *   error, a log warning or a leader change that had not been seen under that combination of faults.
 * - Many runs of a replicated system consist of rounds, each with a failover and a fault that exploits it
 *   (`rounds.ts`).
 * - The faults follow what the hunt learns: the leader, the time of a failover, and whether nodes keep files
 *   (`knowledge.ts`).
 */

import { testsProgram } from '../../../results/backends.ts'
import { GUIDE_MEMORY_LENGTH, type GuideMemory } from '../../../results/campaign.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode, Schedule } from '../../../results/schedule.ts'
import { backends } from '../../backends/index.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import type { Activity } from '../../judge/activity.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { System } from '../../plugin/system.ts'
import { planRun } from '../../run/plan.ts'
import { hasPossiblePlan } from '../../run/schedule/generate.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { buildHuntTopology, drawRun, type Hunt, possibleFaults } from './draw.ts'
import { EventFaultPlanner } from './event-faults.ts'
import { type FailoverTime, stretchEpisodes } from './failover.ts'
import { LearnedSystemFacts } from './knowledge.ts'
import { generateRounds, isHighLoadRun, type RoundsRequest } from './rounds.ts'
import { scenarios } from './scenarios.ts'
import { withoutConflicts } from './schedules.ts'
import { FaultSurvey } from './survey.ts'
import { PairwiseSampler } from './variety.ts'

/** The kinds of runs after the first ones, in turn. A kind that is not possible gives way to a random run. */
const TURNS = ['scenario', 'random', 'events', 'scenario', 'random', 'variant'] as const

/**
 * Surveys and scenarios depend on the order of events and not on load, so they use a cheap rate; operations per second.
 */
const PLANNED_RATE = 30
/** On virtual time, a run costs as much as its calls. */
const MAX_VIRTUAL_RATE = 50
const CLIENTS_PER_NODE = 3
/** One in this many runs of a replicated system has rounds. On virtual time, these cost less than the others. */
const ROUNDS_EVERY = { virtual: 2, real: 3 }

export class CoverageGuide {
  /** The runs that reached new coverage. Later runs mutate their schedules. */
  private readonly parents: RunRecord[] = []
  private readonly seen = new Set<string>()
  readonly knowledge: LearnedSystemFacts
  private readonly survey = new FaultSurvey()
  private readonly events = new EventFaultPlanner()
  private readonly variety: PairwiseSampler
  private readonly system: System
  private readonly counts = { runs: 0, turns: 0, scenarios: 0, rounds: 0 }
  private readonly plannedWorkloads: string[] = []

  /** @param isTimeLimitOpen whether runs may get longer than `hunt.timeLimitS` */
  constructor(
    hunt: Hunt,
    private readonly catalog: Catalog,
    private readonly isTimeLimitOpen = false,
  ) {
    this.system = requirePlugIn('system', catalog.systems, hunt.system)
    this.variety = new PairwiseSampler(hunt, catalog)
    this.knowledge = new LearnedSystemFacts(hunt, this.system)
  }

  private get hunt(): Hunt {
    return this.knowledge.hunt
  }

  private get failover(): FailoverTime {
    return this.knowledge.failover
  }

  /**
   * What a later session needs in order to go on, and not to start with the same survey, scenario and workload again.
   * It contains no runs: those may not suit the next session's configuration, so each session collects its own to vary.
   */
  get memory(): GuideMemory {
    return {
      counts: { ...this.counts },
      surveyed: [...this.survey.tried],
      workloads: this.plannedWorkloads.slice(-GUIDE_MEMORY_LENGTH),
      failoversS: this.failover.measuredS.slice(-GUIDE_MEMORY_LENGTH),
    }
  }

  /**
   * Continues an earlier session. The survey still tries the faults that this session adds. The memory is untrusted
   * input, so its names are only compared, and never become part of a run.
   */
  restore({ counts, surveyed, workloads, failoversS }: GuideMemory): void {
    Object.assign(this.counts, counts)
    for (const fault of surveyed) this.survey.tried.add(fault)
    for (const workload of workloads) this.variety.add({ workload, options: {} })
    this.plannedWorkloads.push(...workloads)
    this.failover.add(failoversS)
  }

  /** Plans the next run. */
  planNext(seed: number): RunRecord {
    const run = this.planRun(seed)
    this.variety.add(run)
    this.plannedWorkloads.push(run.workload)
    return run
  }

  private planRun(seed: number): RunRecord {
    const { counts, knowledge } = this
    const period = ROUNDS_EVERY[backends[this.hunt.backend].isDeterministic ? 'virtual' : 'real']
    const isDue = knowledge.isReplicated && counts.runs >= (period - 1) * (counts.rounds + 1)
    const rounds = isDue ? this.planRounds(seed, counts.rounds++) : undefined
    if (rounds !== undefined) return rounds
    counts.runs++
    if (this.survey.isOver) return this.planTurn(seed) ?? this.planRandom(seed)
    const turn = (counts.runs - 1) % 3
    if (turn === 1) return this.planRandom(seed)
    return (turn === 0 ? this.planSurvey(seed) : this.planScenario(seed)) ?? this.planRandom(seed)
  }

  /** Remembers how the system reacted to a run, and the run itself if it showed new situations. */
  learn(run: RunRecord, activity: Pick<Activity, 'situations'> & Partial<Activity>, recording?: Recording): void {
    const fresh = activity.situations.filter((situation) => !this.seen.has(situation))
    for (const situation of fresh) this.seen.add(situation)
    if (fresh.length > 0) this.parents.push(run)
    const hadNoRecording = this.knowledge.needsRecording
    this.knowledge.learn(run, activity, recording)
    // A program that turns out to keep files gets further faults.
    if (hadNoRecording && !this.knowledge.needsRecording) this.survey.isOver = false
    this.events.learn(run, activity, this.catalog.faults)
  }

  private planTurn(seed: number): RunRecord | undefined {
    const turn = TURNS[this.counts.turns++ % TURNS.length]
    if (turn === 'scenario') return this.planScenario(seed)
    if (turn === 'events') return this.planEventFaults(seed)
    return turn === 'variant' ? this.planVariant(seed) : undefined
  }

  private planRandom(seed: number): RunRecord {
    const nodes = this.chooseSize(random(seed).fork('size'))
    const workload = this.variety.chooseWorkload()
    const options = this.variety.chooseOptions(workload, seed)
    const run = drawRun({ ...this.hunt, nodes, workload, options }, seed, this.catalog)
    const isCapped = backends[run.backend].isDeterministic && this.hunt.rate === undefined
    return this.stretch(isCapped ? { ...run, rate: Math.min(run.rate, MAX_VIRTUAL_RATE) } : run)
  }

  private planRounds(seed: number, nth: number): RunRecord | undefined {
    const nodes = this.chooseSize(random(seed).fork('size'), nth === 0 ? [3] : [3, 3, 3, 3, 3, 5])
    const schedule = generateRounds(this.describeRun(seed, nodes), nth)
    if (schedule.episodes.length === 0) return undefined
    const run = this.planWith(schedule, { workload: this.variety.chooseWorkload(), nodes, seed })
    const isFaster = isHighLoadRun(nth) && this.hunt.rate === undefined
    return isFaster ? planRun({ ...run, rate: MAX_VIRTUAL_RATE }, this.catalog) : run
  }

  private planSurvey(seed: number): RunRecord | undefined {
    const nodes = this.chooseSize(random(seed).fork('size'))
    const request = this.describeRun(seed, nodes)
    const episodes = [...this.survey.planNext(request)]
    if (episodes.length === 0) return undefined
    const savesCalls =
      request.topology.hasPrimaries &&
      !hasPerformanceGoals(this.hunt) &&
      this.knowledge.isReplicated &&
      backends[this.hunt.backend].isDeterministic
    const workload = this.variety.chooseWorkload()
    return this.planWith({ ...(savesCalls && { load: 'bursts' }), episodes }, { workload, nodes, seed })
  }

  private planScenario(seed: number): RunRecord | undefined {
    const chance = random(seed).fork('scenario')
    for (const _ of scenarios) {
      const scenario = scenarios[this.counts.scenarios++ % scenarios.length]!
      const nodes = this.chooseSize(chance, scenario.suitsOneNode && [1, 3])
      const episodes = scenario.generate(this.describeRun(seed, nodes))
      if (episodes.length === 0) continue
      const suited = this.variety.workloads.filter((name) =>
        scenario.dataTypes.includes(this.catalog.workloads.get(name)!.client),
      )
      const workload = this.variety.chooseWorkload(suited.length > 0 ? suited : undefined)
      return this.planWith({ episodes: [...episodes] }, { workload, nodes, seed }, scenario.options)
    }
    return undefined
  }

  private planEventFaults(seed: number): RunRecord | undefined {
    const found = this.events.planNext(({ nodes }) => this.describeRun(seed, nodes))
    if (found === undefined) return undefined
    return planRun(
      { ...found.parent, seed, schedule: { ...found.parent.schedule, episodes: found.episodes } },
      this.catalog,
    )
  }

  private planVariant(seed: number): RunRecord | undefined {
    if (this.parents.length === 0) return undefined
    const parent = random(seed).fork('parent').pick(this.parents)
    return varyFaults(parent, seed, this.hunt, this.catalog)
  }

  /** Prefers three nodes: they run fastest, and one more failure already costs them their majority. */
  private chooseSize(chance: Random, sizes = [3, 3, 3, 5]): number {
    const { nodes, systemVersion = '', image = '' } = this.hunt
    const { default: usual, allowed } = this.system.sizes
    // Versions and images can be given by node, and then those nodes must exist.
    const isFixed = ![3, 5].includes(usual) || `${systemVersion}${image}`.includes('=')
    if (nodes !== undefined || isFixed) return nodes ?? usual
    const possible = sizes.filter((size) => allowed.includes(size))
    return possible.length === 0 ? usual : chance.pick(possible)
  }

  /** The length of the fault phase, s. */
  private get faultTimeS(): number {
    const { timeLimitS, quietTimeS = 0 } = this.hunt
    return (timeLimitS - quietTimeS) * (this.isTimeLimitOpen ? this.failover.factor : 1)
  }

  /** What the schedule of a run may use, by all that the hunt has learned. */
  describeRun(seed: number, nodes: number): RoundsRequest {
    const { hunt, system, catalog } = this
    const topology = buildHuntTopology(hunt, system, nodes)
    const faults = (hunt.faults ?? possibleFaults({ ...hunt, nodes }, system, catalog))
      .map((name) => [name, requirePlugIn('fault', catalog.faults, name)] as const)
      .filter(([, fault]) => hasPossiblePlan(fault, topology))
    return {
      faults: new Map(faults),
      abilities: hunt.abilities ?? [],
      topology,
      timeLimitS: this.faultTimeS,
      failoverS: this.failover.seconds,
      random: random(seed).fork('planned'),
      seesMessages: testsProgram(hunt) && backends[hunt.backend].isDeterministic,
      isEven: hasPerformanceGoals(hunt),
    }
  }

  /** Plans a run with these episodes, and with clients on every node unless the user has chosen otherwise. */
  private planWith(
    schedule: Schedule,
    { workload, nodes, seed }: Pick<RunRecord, 'workload' | 'nodes' | 'seed'>,
    preferred: OptionTexts = {},
  ): RunRecord {
    const { hunt, catalog } = this
    const usual = {
      rate: PLANNED_RATE,
      placement: 'spread',
      concurrency: Math.min(5, Math.max(3, nodes)) * CLIENTS_PER_NODE,
    } as const
    // Each node gets clients that wait for a new leader, and others that do not.
    const load = schedule.load && { concurrency: (nodes > 3 ? 2 : 4) * nodes }
    const known = requirePlugIn('workload', catalog.workloads, workload).options ?? {}
    const offered = Object.entries(preferred).filter(([name]) => name in known)
    const options = {
      ...this.variety.chooseOptions(workload, seed),
      ...Object.fromEntries(offered),
      ...hunt.options,
    }
    const run = drawRun({ ...usual, ...load, ...hunt, workload, nodes, options }, seed, catalog)
    return this.replaceSchedule(run, schedule)
  }

  private stretch(run: RunRecord): RunRecord {
    const { factor } = this.failover
    if (factor === 1) return run
    const episodes = stretchEpisodes(run.schedule.episodes, factor, this.faultTimeS)
    return this.replaceSchedule(run, { episodes: [...episodes] })
  }

  /** Gives a run from `drawRun` another schedule, and the time limit that it was planned for. */
  private replaceSchedule(run: RunRecord, schedule: Schedule): RunRecord {
    const { timeLimitS: asked, quietTimeS = 0 } = this.hunt
    const timeLimitS = run.timeLimitS + this.faultTimeS - (asked - quietTimeS)
    return planRun({ ...run, timeLimitS, schedule }, this.catalog)
  }
}

/** Such goals assume an even load, and the user's own latency. */
const hasPerformanceGoals = (hunt: Hunt): boolean =>
  (hunt.expectLatency ?? hunt.expectMessagesPerOp ?? hunt.expectAvailability) !== undefined

/** How many mutations of a schedule to try, because the cluster may reject some of them. */
const MAX_ATTEMPTS = 5

/** The same run with slightly different faults; undefined if no variant is possible. */
const varyFaults = (parent: RunRecord, seed: number, hunt: Hunt, catalog: Catalog): RunRecord | undefined => {
  const { workload, nodes, schedule } = parent
  const other = drawRun({ ...hunt, workload, nodes }, seed, catalog)
  for (let draw = 1; draw <= MAX_ATTEMPTS; draw++) {
    const chance = random(seed).fork(`variant ${draw}`)
    const mixed = mixEpisodes(schedule.episodes, other.schedule.episodes, chance)
    const episodes = withoutConflicts(mixed, catalog.faults)
    try {
      return planRun({ ...parent, seed, schedule: { ...schedule, episodes: [...episodes] } }, catalog)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
    }
  }
  return undefined
}

/** Longest time by which a varied episode starts earlier or later, s. */
const SHIFT_S = 1

/** A schedule with at most this many episodes gains one; in a longer schedule, one is replaced. */
const FEW_EPISODES = 2

/** Moves the episodes, and adds or replaces one. */
const mixEpisodes = (
  own: readonly PlannedEpisode[],
  others: readonly PlannedEpisode[],
  chance: Random,
): readonly PlannedEpisode[] => {
  const added = chance.shuffle(others.filter(isTimed)).slice(0, 1)
  // With triggers, only append episodes, because a trigger may refer to another episode by its index.
  if (!own.every(isTimed)) return [...own, ...added]
  const moved = own.map((episode) => {
    const shift = SHIFT_S * (2 * chance.float() - 1)
    return { ...episode, at: roundSeconds(Math.max(0, episode.at! + shift)) }
  })
  if (moved.length > FEW_EPISODES) moved.splice(chance.int(0, moved.length - 1), 1)
  return [...added, ...moved]
}

const isTimed = ({ at, until }: PlannedEpisode): boolean => at !== undefined && until === undefined
