/**
 * The systematic search of a hunt on virtual time. It lets an `Explorer` search each sampled configuration. All
 * their runs wait in one agenda, level by level, and the likeliest come first.
 */

import { isStepSeen } from '../../../checkers/data-types/invariants/visits/atomic.ts'
import type { RunRecord, VerdictRecord } from '../../../results/contracts/run.ts'
import { pluralize } from '../../../results/report/text.ts'
import { backends } from '../../backends/index.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Knowledge } from '../hunt/knowledge.ts'
import { type ChosenRun, measureWork } from '../hunt/scheduler.ts'
import { AgeLog } from './age.ts'
import { describeIdle } from './ageing.ts'
import { type Level, type Priorities, SweepQueue, type Task } from './agenda.ts'
import { addBreadth } from './breadth.ts'
import { Explorer, type ExplorerOptions } from './explorer.ts'
import { SharedSteps } from './shared-steps.ts'

const MAX_CONFIGURATIONS = 12
/** The second level can take hours, so the third gets this share of the work meanwhile. */
const LOOK_AHEAD = 1 / 5

const nameConfiguration = ({ workload, nodes, options }: RunRecord): string =>
  JSON.stringify([workload, nodes, options])

/** @example 'worker → payments: POST /charges, with a lost answer, and 23 more faults' */
const describeTask = ({ kind, goal: { label, place, way }, episodes }: Task, { run }: ChosenRun): string => {
  if (kind === 'probe') return 'a few calls, to record their requests and syncs'
  const others = run.schedule.episodes.length - episodes.length
  const more = others > 0 ? [`and ${pluralize(others, 'more fault')}`] : []
  return [label?.row ?? place, label?.column ?? way, ...more].filter(Boolean).join(', ')
}

/** The calls of a finding, or the rules that a sample has tested. */
type Known = Pick<ExplorerOptions, 'sets'> & { readonly rules?: VerdictRecord['rules'] }

export class Sweep {
  readonly agenda: SweepQueue
  readonly faults: readonly string[]
  private readonly configurations = new Map<string, number>()
  /** For each runner, the configurations that it has started. */
  private readonly started = new Map<string, Set<number>>()
  /** The runner that has just become free, and so gets the next run. */
  private freeRunner = ''
  /** The `f` of each call of the samples that are searched. */
  readonly calls: string[] = []
  readonly searchedCalls = new Set<string>()
  readonly age = new AgeLog()
  /** For each level, the time of the tasks that can share a run, and of the others. */
  readonly tookMs = { packed: { 0: 0, 1: 0, 2: 0, 3: 0 }, alone: { 0: 0, 1: 0, 2: 0, 3: 0 } }
  private readonly work = { 0: 0, 1: 0, 2: 0, 3: 0 }
  private readonly steps = new SharedSteps()
  private readonly running = new Set<Task>()

  constructor(
    readonly knowledge: Knowledge,
    priorities?: Priorities,
  ) {
    this.agenda = new SweepQueue(priorities)
    const { faults } = knowledge.catalog
    this.faults = [...faults.keys()].filter((name) => faults.get(name)!.listPoints && knowledge.mayPlace(name))
  }

  /** Whether it has had runs, and has none left up to this level. */
  hasEnded(level: Level = 3): boolean {
    const open = [this.agenda.level ?? Infinity, ...[...this.running].map((task) => task.level)]
    return this.calls.length > 0 && Math.min(...open) > level
  }

  /** Whether such a task waits or is under way. */
  hasOpenCase(isWanted: (task: Task) => boolean): boolean {
    return this.running.values().some(isWanted) || this.agenda.has(isWanted)
  }

  /** Adds the runs that follow from a run without faults. @param isBasic whether the first level must cover it */
  explore(sample: RunRecord, recording: Recording, isBasic: boolean, { sets, rules }: Known = {}): void {
    const { knowledge, agenda, faults, configurations, searchedCalls } = this
    const name = nameConfiguration(sample)
    const nth = configurations.size
    if (isBasic && !sets && knowledge.policy.hasLevelZero) addBreadth({ sample, recording, knowledge, agenda, nth })
    if (faults.length === 0 || configurations.has(name) || (nth >= MAX_CONFIGURATIONS && !isBasic)) return
    const options = { sample, recording, faults, knowledge, agenda, searchedCalls, nth, sets, age: this.age }
    const divide: ExplorerOptions['divide'] = (all) =>
      this.steps.divide(all, recording, nth, (f) => isStepSeen(f, rules))
    if (!new Explorer({ ...options, divide, level: isBasic ? 1 : 2 }).begin()) return
    configurations.set(name, nth)
    if (isBasic || nth === 0) this.calls.push(...recording.calls.map(({ f }) => f))
  }

  /** Call this for each run of the hunt. Each job and worker then gets branches whose snapshot it has. */
  noteRunner(run: RunRecord, { runner, recording }: RunResult): void {
    if (recording) this.age.note(recording)
    if (runner === undefined) return
    const own = this.started.get(runner) ?? new Set()
    const configuration = this.configurations.get(nameConfiguration(run))
    this.started.set(runner, configuration === undefined ? own : own.add(configuration))
    this.freeRunner = runner
  }

  /** Returns the likeliest run, or says why there is none now. The runs under way may still add some. */
  next(): ChosenRun | string {
    if (!backends[this.knowledge.hunt.backend].recordsEvents) return 'it needs virtual time'
    const preferred = this.started.size > 1 ? this.started.get(this.freeRunner) : undefined
    const task = this.agenda.takeNext(preferred, this.mayLookAhead())
    if (task === undefined && this.faults.length === 0) return 'it needs the fault request, syscall or lose-unsynced'
    if (task === undefined) return 'no sample has shown an untried request or sync so far'
    const chosen = task.start()
    this.running.add(task)
    const learn = (result: RunResult) => {
      this.running.delete(task)
      this.tookMs[task.isPacked ? 'packed' : 'alone'][task.level] += result.tookMs
      this.work[task.level] += measureWork(result)
      return result.isDismissed ? this.agenda.finish(task, false) : chosen.learn?.(result)
    }
    return { ...chosen, title: describeTask(task, chosen) + describeIdle(chosen.run), isSmall: true, learn }
  }

  /** The work of a run is unknown until it ends, so only one run at a time looks ahead. */
  private mayLookAhead(): boolean {
    const { work, running } = this
    return work[3] < LOOK_AHEAD * (work[2] + work[3]) && ![...running].some(({ level }) => level === 3)
  }
}
