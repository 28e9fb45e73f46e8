/**
 * Plans the runs of full length for a real system or a program: surveys, rounds, scenarios and random runs. Each gets
 * the workload and the options that have been tried least (`variety.ts`), and faults that suit what the hunt has
 * learned (`knowledge.ts`).
 */

import { testsProgram } from '../../../results/backends.ts'
import { GUIDE_MEMORY_LENGTH, type GuideMemory } from '../../../results/campaign.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { Schedule } from '../../../results/schedule.ts'
import { backends } from '../../backends/index.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import type { System } from '../../plugin/system.ts'
import { planRun } from '../../run/plan.ts'
import { hasPossiblePlan } from '../../run/schedule/generate.ts'
import { buildHuntTopology, drawRun, type Hunt, hasPerformanceGoals, possibleFaults } from './draw.ts'
import { type FailoverTime, stretchEpisodes } from './failover.ts'
import { LearnedSystemFacts } from './knowledge.ts'
import { generateRounds, isHighLoadRun, type RoundsRequest } from './rounds.ts'
import { scenarios } from './scenarios.ts'
import { FaultSurvey } from './survey.ts'
import { listPossibleSizes, PairwiseSampler } from './variety.ts'

/**
 * Surveys and scenarios depend on the order of events and not on load, so they use a cheap rate; operations per second.
 */
const PLANNED_RATE = 30
/** On virtual time, a run costs as much as its calls. */
const MAX_VIRTUAL_RATE = 50
const CLIENTS_PER_NODE = 3

const UNFIT = 'it needs other faults, more nodes or longer runs'

type Memory = Omit<GuideMemory, 'passes' | 'samples'>

export class FullRunPlanner {
  readonly knowledge: LearnedSystemFacts
  private readonly survey = new FaultSurvey()
  private readonly variety: PairwiseSampler
  private readonly system: System
  private readonly counts = { scenarios: 0, rounds: 0 }
  private readonly plannedWorkloads: string[] = []

  /**
   * @param isTimeLimitOpen whether runs may get longer than `hunt.timeLimitS`
   * @param memory that of an earlier session. It is untrusted, so its names are only compared, and never enter a run
   */
  constructor(
    hunt: Hunt,
    private readonly catalog: Catalog,
    private readonly isTimeLimitOpen = false,
    memory?: Memory,
  ) {
    this.system = requirePlugIn('system', catalog.systems, hunt.system)
    this.variety = new PairwiseSampler(hunt, catalog)
    this.knowledge = new LearnedSystemFacts(hunt, this.system)
    if (memory === undefined) return
    Object.assign(this.counts, memory.counts)
    for (const fault of memory.surveyed) this.survey.tried.add(fault)
    for (const workload of memory.workloads) this.count({ workload, options: {} })
    this.failover.add(memory.failoversS)
  }

  private get hunt(): Hunt {
    return this.knowledge.hunt
  }

  private get failover(): FailoverTime {
    return this.knowledge.failover
  }

  /** What a later session needs, so that it does not start with the same survey, scenario and workload again. */
  get memory(): Memory {
    return {
      counts: { ...this.counts },
      surveyed: [...this.survey.tried],
      workloads: this.plannedWorkloads.slice(-GUIDE_MEMORY_LENGTH),
      failoversS: this.failover.measuredS.slice(-GUIDE_MEMORY_LENGTH),
    }
  }

  /** Counts a planned run, so that later ones get other workloads and options. */
  count(run: Pick<RunRecord, 'workload' | 'options'>): void {
    this.variety.add(run)
    this.plannedWorkloads.push(run.workload)
  }

  planRandom(seed: number): RunRecord {
    const nodes = this.chooseSize(random(seed).fork('size'))
    const workload = this.variety.chooseWorkload()
    const options = this.variety.chooseOptions(workload, seed)
    const run = drawRun({ ...this.hunt, nodes, workload, options }, seed, this.catalog)
    const isCapped = backends[run.backend].isDeterministic && this.hunt.rate === undefined
    return this.stretch(isCapped ? { ...run, rate: Math.min(run.rate, MAX_VIRTUAL_RATE) } : run)
  }

  planRounds(seed: number): RunRecord | string {
    if (!this.knowledge.isReplicated) return 'it needs three replicas'
    const nth = this.counts.rounds++
    const nodes = this.chooseSize(random(seed).fork('size'), nth === 0 ? [3] : [3, 3, 3, 3, 3, 5])
    const schedule = generateRounds(this.describeRun(seed, nodes), nth)
    if (schedule.episodes.length === 0) return UNFIT
    const run = this.planWith(schedule, { workload: this.variety.chooseWorkload(), nodes, seed })
    const isFaster = isHighLoadRun(nth) && this.hunt.rate === undefined
    return isFaster ? planRun({ ...run, rate: MAX_VIRTUAL_RATE }, this.catalog) : run
  }

  planSurvey(seed: number): RunRecord | string {
    const nodes = this.chooseSize(random(seed).fork('size'))
    const request = this.describeRun(seed, nodes)
    const episodes = [...this.survey.planNext(request)]
    if (episodes.length === 0) return 'no fault is left to try'
    const savesCalls =
      request.topology.hasPrimaries &&
      !hasPerformanceGoals(this.hunt) &&
      this.knowledge.isReplicated &&
      backends[this.hunt.backend].isDeterministic
    const workload = this.variety.chooseWorkload()
    return this.planWith({ ...(savesCalls && { load: 'bursts' }), episodes }, { workload, nodes, seed })
  }

  planScenario(seed: number): RunRecord | string {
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
    return UNFIT
  }

  /** Prefers three nodes: they run fastest, and one more failure already costs them their majority. */
  private chooseSize(chance: Random, sizes = [3, 3, 3, 5]): number {
    return chance.pick(listPossibleSizes(this.hunt, this.system, sizes))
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
