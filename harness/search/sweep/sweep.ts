/**
 * The systematic search of a hunt on virtual time. It chooses configurations, and lets an `Explorer` search each. All
 * their runs wait in one agenda, so that the likeliest come first whatever the budget.
 */

import { pluralize } from '../../../results/report/text.ts'
import type { RunRecord } from '../../../results/run.ts'
import { MAX_SEED } from '../../../results/run-parameters.ts'
import { backends } from '../../backends/index.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { System } from '../../plugin/system.ts'
import { planRun } from '../../run/plan.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { drawRun, type Hunt, hasUserSchedule, possibleFaults } from '../hunt/draw.ts'
import { RESTART_ABILITIES } from '../hunt/knowledge.ts'
import { PairwiseSampler } from '../hunt/variety.ts'
import { SweepQueue, type Task, type UnitCoverage } from './agenda.ts'
import { SLOWING_FAULTS } from './busy-runs.ts'
import { Explorer } from './explorer.ts'
import { RESTART } from './orders.ts'

/** About 120 calls, from which the small runs take theirs. */
const SAMPLE = { timeLimitS: 3, rate: 40 }
const MIN_CLIENTS = 5
const MAX_CONFIGURATIONS = 12
/** Is added to the ranks of each further configuration. */
const CONFIGURATION_RANK = 0.3

/**
 * Returns the faults that a hunt can search systematically; none if it has a schedule of its own, or another backend.
 */
export const listSweptFaults = (hunt: Hunt, catalog: Catalog): ReadonlyMap<string, Fault> => {
  if (!backends[hunt.backend].recordsEvents || hasUserSchedule(hunt)) return new Map()
  const names = [...catalog.faults].flatMap(([name, { listPoints }]) => (listPoints ? [name] : []))
  return new Map(keepPossible(names, hunt, catalog).map((name) => [name, catalog.faults.get(name)!]))
}

const keepPossible = (names: readonly string[], hunt: Hunt, catalog: Catalog): readonly string[] => {
  const system = requirePlugIn('system', catalog.systems, hunt.system)
  const faults = names.filter((name) => hunt.faults?.includes(name) ?? true)
  // Random runs spare the disks of programs, and of clusters in which a node has none. A recording shows which nodes
  // use theirs.
  const abilities = [...(hunt.abilities ?? []), ...RESTART_ABILITIES]
  const possible = possibleFaults({ ...hunt, abilities, faults }, system, catalog)
  return faults.filter((name) => possible.includes(name))
}

export class Sweep {
  private readonly agenda = new SweepQueue()
  private readonly running = new Map<RunRecord, Task>()
  private readonly variety: PairwiseSampler
  private readonly system: System
  private readonly configurations = new Set<string>()
  private hasNewConfigurations = true

  /** @param seed that of the first configuration. The others have the next ones */
  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
    private readonly seed: number,
  ) {
    this.system = requirePlugIn('system', catalog.systems, hunt.system)
    this.variety = new PairwiseSampler(hunt, catalog)
  }

  /**
   * The rank of the next run: 0 for the likeliest faults, 2 for those that seldom find a bug, and infinite if there is
   * none.
   */
  get rank(): number {
    const { configurations, agenda, running } = this
    const isDue =
      configurations.size * CONFIGURATION_RANK < agenda.rank &&
      // A run that is under way may add better ones.
      (running.size === 0 || Number.isFinite(agenda.rank))
    // If the first configuration offers no place for a fault, the others will not either.
    if (this.hasNewConfigurations && isDue && (configurations.size === 0 || agenda.hasGoals)) this.addConfiguration()
    return this.agenda.rank
  }

  /** Plans the next run. Undefined if there is none now; the runs under way may still add some. */
  next(): RunRecord | undefined {
    const task = Number.isFinite(this.rank) ? this.agenda.take()! : undefined
    if (task === undefined) return undefined
    const run = task.plan()
    this.running.set(run, task)
    return run
  }

  /** Whether `next` has planned this run, and `learn` has not had its result yet. */
  owns(run: RunRecord): boolean {
    return this.running.has(run)
  }

  learn(run: RunRecord, result: RunResult): void {
    const task = this.running.get(run)!
    this.running.delete(run)
    task.learn(result)
  }

  measure(): readonly UnitCoverage[] {
    return this.agenda.measure()
  }

  /** Returns a workload with options that no configuration has had. */
  private chooseConfiguration(seed: number) {
    const { variety, configurations } = this
    if (configurations.size === MAX_CONFIGURATIONS) return undefined
    for (const _ of variety.workloads) {
      const workload = variety.chooseWorkload()
      const options = variety.chooseOptions(workload, seed)
      variety.add({ workload, options })
      const name = JSON.stringify([workload, options])
      if (configurations.has(name)) continue
      configurations.add(name)
      return { workload, options }
    }
    return undefined
  }

  private addConfiguration(): void {
    const { hunt, catalog, agenda, configurations, system } = this
    const seed = (this.seed + configurations.size) % (MAX_SEED + 1)
    const rank = configurations.size * CONFIGURATION_RANK
    const chosen = this.chooseConfiguration(seed)
    this.hasNewConfigurations = chosen !== undefined
    if (chosen === undefined) return
    const { workload, options } = chosen
    // Two workers of an application show all that three do, and cost less.
    const isApplication = system.dependencies !== undefined && system.sizes.allowed.includes(2)
    const nodes = hunt.nodes ?? Math.min(isApplication ? 2 : Infinity, system.sizes.default)
    const usual = {
      rate: SAMPLE.rate,
      placement: 'spread',
      concurrency: Math.max(MIN_CLIENTS, nodes),
    } as const
    const { quietTimeS: _, ...drawn } = drawRun({ ...usual, ...hunt, nodes, workload, options }, seed, catalog)
    const timeLimitS = Math.max(1, (SAMPLE.timeLimitS * SAMPLE.rate) / Math.max(drawn.rate, SAMPLE.rate / 10))
    const sample = planRun({ ...drawn, timeLimitS, schedule: { episodes: [] } }, catalog)
    const topology = buildTopology(system, nodes, hunt.systemVersion)
    new Explorer({
      sample,
      faults: listSweptFaults(hunt, catalog),
      otherFaults: keepPossible([...SLOWING_FAULTS, RESTART], hunt, catalog),
      topology,
      catalog,
      agenda,
      rank,
    }).begin()
  }
}

/**
 * Says what a systematic search has covered, with one line for each unit.
 * @example '  34 kinds of requests: 34 lost, 30 answered in vain; 12 runs left'
 */
export const describeSweep = (units: readonly UnitCoverage[]): readonly string[] =>
  units.map(({ unit, places, tried, left }) => {
    const [noun = '', ...rest] = unit.split(' of ')
    const plurals = rest.map((one) => (/ |s$/.test(one) ? one : `${one}s`))
    const name = [pluralize(places, noun), ...plurals].join(' of ')
    const ways = Object.entries(tried).map(([way, count]) => `${count} ${way}`)
    return `  ${name}: ${ways.join(', ') || 'none tried'}; ${left === 0 ? 'none left' : `${pluralize(left, 'run')} left`}`
  })
