/**
 * The systematic search of a hunt on virtual time. It lets an `Explorer` search each sampled configuration. All
 * their runs wait in one agenda, level by level, and the likeliest come first.
 */
import { pluralize } from '../../../results/report/text.ts'
import type { RunRecord } from '../../../results/run.ts'
import { backends } from '../../backends/index.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Knowledge } from '../hunt/knowledge.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { SweepQueue, type UnitCoverage } from './agenda.ts'
import { Explorer, WATCH_S } from './explorer.ts'
import { LEVEL_NAMES, LEVELS, type LevelCoverage, type SweepScope } from './levels.ts'

const MAX_CONFIGURATIONS = 12

export interface SweepCoverage {
  readonly units: readonly UnitCoverage[]
  readonly levels: readonly LevelCoverage[]
  readonly scope: SweepScope
}

const nameConfiguration = ({ workload, nodes, options }: RunRecord): string =>
  JSON.stringify([workload, nodes, options])

export class Sweep {
  readonly agenda = new SweepQueue()
  private readonly faults: readonly string[]
  private readonly configurations = new Map<string, number>()
  /** For each runner, the configurations that it has started. */
  private readonly started = new Map<string, Set<number>>()
  /** The runner that has just become free, and so gets the next run. */
  private freeRunner = ''
  /** The `f` of each call of the samples that are searched. */
  private readonly calls: string[] = []
  private readonly searchedCalls = new Set<string>()
  private readonly tookMs = { 1: 0, 2: 0, 3: 0 }
  private running = 0

  constructor(private readonly knowledge: Knowledge) {
    const { faults } = knowledge.catalog
    this.faults = [...faults.keys()].filter((name) => faults.get(name)!.listPoints && knowledge.mayPlace(name))
  }

  /** Whether it has had runs, and has none left. */
  get hasEnded(): boolean {
    return this.calls.length > 0 && this.running === 0 && this.agenda.level === undefined
  }

  /** Adds the runs that follow from a run without faults. @param isBasic whether the first level must cover it */
  explore(sample: RunRecord, recording: Recording, isBasic: boolean): void {
    const { knowledge, agenda, faults, configurations, searchedCalls } = this
    const name = nameConfiguration(sample)
    const nth = configurations.size
    if (faults.length === 0 || configurations.has(name) || (nth >= MAX_CONFIGURATIONS && !isBasic)) return
    if (
      !new Explorer({
        sample,
        recording,
        faults,
        knowledge,
        agenda,
        searchedCalls,
        nth,
        level: isBasic ? 1 : 2,
      }).begin()
    )
      return
    configurations.set(name, nth)
    if (isBasic || nth === 0) this.calls.push(...recording.calls.map(({ f }) => f))
  }

  /** Call this for each run of the hunt. Each job and worker then gets branches whose snapshot it has. */
  noteRunner(run: RunRecord, { runner }: RunResult): void {
    if (runner === undefined) return
    const own = this.started.get(runner) ?? new Set()
    const configuration = this.configurations.get(nameConfiguration(run))
    this.started.set(runner, configuration === undefined ? own : own.add(configuration))
    this.freeRunner = runner
  }

  /** Returns the likeliest run, or says why there is none now. The runs under way may still add some. */
  next(): ChosenRun | string {
    if (!backends[this.knowledge.hunt.backend].recordsEvents) return 'it needs virtual time'
    if (this.faults.length === 0) return 'it needs the fault request, syscall or lose-unsynced'
    const task = this.agenda.takeNext(this.started.size > 1 ? this.started.get(this.freeRunner) : undefined)
    if (task === undefined) return 'no sample has shown an untried request or sync so far'
    const chosen = task.start()
    this.running++
    const learn = (result: RunResult) => {
      this.running--
      this.tookMs[task.level] += result.tookMs
      return chosen.learn?.(result)
    }
    return { ...chosen, isSmall: true, learn }
  }

  /** Undefined if no sample has given anything to search. @param lacksSamples whether a sample is still missing */
  measure(lacksSamples: boolean): SweepCoverage | undefined {
    if (this.calls.length === 0) return undefined
    let isComplete = !lacksSamples
    let caseMs = 0
    const levels = LEVELS.map((level) => {
      const counts = this.agenda.countLevel(level)
      isComplete &&= counts.waiting + counts.undecided === 0
      if (counts.done > 0) caseMs = this.tookMs[level] / counts.done
      return { level, name: LEVEL_NAMES[level], isComplete, ...counts, leftMs: Math.round(caseMs * counts.waiting) }
    })
    const units = this.agenda.measure()
    // A search that has found no place for a fault has shown nothing.
    if (this.hasEnded && units.every(({ unit }) => unit === 'set of calls')) return undefined
    return { units, levels, scope: this.describeScope(units) }
  }

  private describeScope(units: readonly UnitCoverage[]): SweepScope {
    const { faults, withoutFaults } = this.knowledge.hunt
    const names = [...new Set(this.calls)].toSorted()
    const calls = names.filter((name) => this.searchedCalls.has(name))
    const has = (wanted: string): boolean => units.some(({ unit }) => unit === wanted)
    const bounds = [
      pluralize(this.calls.length, 'sampled call'),
      ...(has('kind of request')
        ? [
            `one request of each kind, within ${WATCH_S.usual} s of a call (${WATCH_S.longest} s while new kinds appear)`,
          ]
        : []),
      ...(has('crash state') ? ['one sync of each kind after the first start, with up to 20 of its crash states'] : []),
      ...((faults ?? withoutFaults) ? [`only ${this.faults.join(', ')}`] : []),
    ]
    return { calls, otherCalls: names.filter((name) => !calls.includes(name)), bounds }
  }
}

/**
 * Says what a systematic search has covered, with one line for each unit.
 * @example '  34 kinds of requests: 34 lost, 30 answered in vain; 12 cases left'
 */
export const describeSweep = (units: readonly UnitCoverage[]): readonly string[] =>
  units.map(({ unit, places, tried, left }) => {
    const [noun = '', ...rest] = unit.split(' of ')
    const plurals = rest.map((one) => (/ |s$/.test(one) ? one : `${one}s`))
    const name = [pluralize(places, noun), ...plurals].join(' of ')
    const ways = Object.entries(tried).map(([way, count]) => `${count} ${way}`)
    return `  ${name}: ${ways.join(', ') || 'none tried'}; ${left === 0 ? 'none left' : `${pluralize(left, 'case')} left`}`
  })
