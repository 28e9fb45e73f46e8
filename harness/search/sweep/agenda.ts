/** The runs that a systematic search has yet to make, and what it has covered. */
import type { Mark } from '../../../results/contracts/hunt-page.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint } from '../../plugin/recording.ts'
import { findLeast } from '../hunt/find-least.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'

/** The levels with faults at recorded places. Level 0 comes before them (`breadth.ts`). */
export const LEVELS = [1, 2, 3] as const
export type Level = 0 | (typeof LEVELS)[number]

/** What a run covers, if its fault takes effect. */
export type CoverageGoal = Pick<FaultPoint, 'unit' | 'place' | 'way' | 'label'>

/** How a run has ended. A violation also keeps its verdict and its folder, which lead to its finding. */
export interface Attempt extends Partial<Pick<RunResult, 'verdict' | 'folder'>> {
  readonly mark: Mark
}

export const toAttempt = ({ verdict, folder, isKnown, isDoubted }: RunResult): Attempt => {
  if (verdict.outcome === 'violation') return { mark: 'broken', verdict, ...(folder !== undefined && { folder }) }
  return { mark: isKnown ? 'known' : verdict.outcome === 'valid' && !isDoubted ? 'survived' : 'undecided' }
}

/** A case in the map on a hunt's page. */
export interface MapCase {
  readonly unit: string
  readonly row: string
  readonly column: string
  /** Whether another fault has led to its place. */
  readonly isSecond?: boolean
  readonly mark: Mark
  readonly attempt?: Attempt | undefined
}

/** By this, another search of the same build recognizes a case (`survived.ts`). */
export interface CaseIdentity {
  /** Its configuration, the call under test, and the place and the way of its fault. */
  readonly key: string
  /** The `f` of each of its calls. */
  readonly calls: readonly string[]
}

export interface Task {
  /** The tasks with one number start from the same snapshot. */
  readonly configuration: number
  readonly level: Level
  /** Within a level, tasks with a lower rank come first, and of equal ones the oldest. */
  readonly rank: number
  /** Its groups of similar tasks. Once it is taken, it adds this much to the ranks of the others in each group. */
  readonly groups: readonly (readonly [name: string, step: number])[]
  readonly goal: CoverageGoal
  readonly episodes: readonly PlannedEpisode[]
  /** Whether another fault has led to its place. */
  readonly isSecond?: boolean
  readonly identity?: CaseIdentity | undefined
  /** For the probe of a step: changes if the step sends or causes other requests. */
  readonly code?: string | undefined
  /** Whether it can share a run with others. */
  readonly isPacked?: boolean
  /** A `probe` adds no fault. An `aside` is a fault in background work, in the whole sample or in a first use. */
  readonly kind: 'probe' | 'fault' | 'aside'
  /** Plans its run. That may take further tasks along. */
  start(): ChosenRun
}

/** Narrows and orders a search from outside: for a shard, for a hunt that remembers, or for the check of a finding. */
export interface Priorities {
  /** Returns what to add to the rank of a task, or undefined to leave the task out. */
  weigh(task: Task): number | undefined
  onDone?(task: Task): void
}

/** Negative if `a` is the better way to a goal. A task that can share its run costs about a quarter. */
const compareTasks = (a: Task, b: Task): number =>
  a.level - b.level || Number(b.isPacked ?? false) - Number(a.isPacked ?? false) || a.rank - b.rank

export class SweepQueue {
  /** The faults that the first level has. */
  readonly basicFaults = new Set<string>()
  private readonly tasks = new Map<string, Task>()
  private readonly waiting = new Set<Task>()
  private readonly weights = new Map<Task, number>()
  private readonly done = new Map<Task, 'covered' | 'impossible'>()
  private readonly attempts = new Map<Task, Attempt>()
  /** The tasks whose last run has shown nothing wrong, but for a fault without effect. */
  private readonly sound = new Set<Task>()
  private readonly groupRanks = new Map<string, number>()

  constructor(private readonly priorities: Priorities = { weigh: () => 0 }) {}

  /** The lowest level that has a waiting task. */
  get level(): Level | undefined {
    return ([0, ...LEVELS] as const).find((level) => [...this.waiting].some((task) => task.level === level))
  }

  /** @param key tasks with the same key do the same. Only the best one runs */
  add(key: string, task: Task): void {
    const known = this.tasks.get(key)
    const weight = known && compareTasks(task, known) >= 0 ? undefined : this.priorities.weigh(task)
    if (weight === undefined || (known && !this.waiting.delete(known))) return
    this.weights.set(task, weight)
    this.tasks.set(key, task)
    this.waiting.add(task)
    if (task.level === 1) for (const { fault } of task.episodes) this.basicFaults.add(fault)
  }

  /**
   * @param preferred the configurations whose tasks come first within their level
   * @param looksAhead whether a task of the third level may overtake those of the second
   */
  takeNext(preferred?: ReadonlySet<number>, looksAhead = false): Task | undefined {
    const { level } = this
    const takeAt = (wanted: Level | undefined): Task | undefined =>
      (preferred && this.take((task) => task.level === wanted && preferred.has(task.configuration))) ??
      this.take((task) => task.level === wanted)
    return (looksAhead && level === 2 && takeAt(3)) || takeAt(level)
  }

  has(isWanted: (task: Task) => boolean): boolean {
    return [...this.waiting].some(isWanted)
  }

  take(isWanted: (task: Task) => boolean): Task | undefined {
    const { waiting, groupRanks } = this
    const wanted = [...waiting].filter(isWanted)
    if (wanted.length === 0) return undefined
    const task = findLeast(wanted, (one) =>
      one.groups.reduce((sum, [name]) => sum + (groupRanks.get(name) ?? 0), one.rank + this.weights.get(one)!),
    )
    waiting.delete(task)
    for (const [name, step] of task.groups) groupRanks.set(name, (groupRanks.get(name) ?? 0) + step)
    return task
  }

  putBack(task: Task): void {
    this.waiting.add(task)
  }

  /** @param couldAct false if the run has shown that the fault is impossible at its place */
  finish(task: Task, couldAct = true): void {
    this.done.set(task, couldAct ? 'covered' : 'impossible')
    this.priorities.onDone?.(task)
  }

  /** Records how a run of the task has ended. A later run without a violation does not erase an earlier violation. */
  noteResult(task: Task, result: RunResult): void {
    const attempt = toAttempt(result)
    const { valid, reasons } = result.verdict
    const isSound = valid !== 'unknown' || reasons.every(({ code }) => code === 'fault-without-effect')
    this.sound[isSound ? 'add' : 'delete'](task)
    if (attempt.mark === 'broken' || this.attempts.get(task)?.mark !== 'broken') this.attempts.set(task, attempt)
  }

  /** Lists the possible faults. A valid run counts as survived only if its fault has hit its place. */
  listCases(): readonly MapCase[] {
    return [...this.tasks.values()].flatMap((task) => {
      const { goal, kind, isSecond = false } = task
      if (kind === 'probe' || this.done.get(task) === 'impossible') return []
      const { row = goal.place, column = goal.way ?? 'fault' } = goal.label ?? {}
      return { unit: goal.unit, row, column, isSecond, mark: this.mark(task), attempt: this.attempts.get(task) }
    })
  }

  listSurvived(): readonly CaseIdentity[] {
    return [...this.tasks.values()].flatMap((task) => (this.mark(task) === 'survived' && task.identity) || [])
  }

  private mark(task: Task): Mark {
    const { mark = 'untried' } = this.attempts.get(task) ?? {}
    return mark === 'survived' && this.done.get(task) !== 'covered' ? 'undecided' : mark
  }

  /** A task is `undecided` if its fault has missed its place, or if its run has no verdict or is still under way. */
  list() {
    return [...this.tasks.values()].map((task) => ({
      ...task,
      state: this.waiting.has(task) ? 'waiting' : (this.done.get(task) ?? 'undecided'),
      isSound: this.sound.has(task),
      /** Whether the search still owes its result. The map shows such a fault as untried or undecided. */
      isLeft:
        task.kind === 'probe'
          ? !this.done.has(task)
          : this.done.get(task) !== 'impossible' && ['untried', 'undecided'].includes(this.mark(task)),
    }))
  }
}

export const toGoalKey = ({ unit, place, way = '' }: CoverageGoal): string => `${unit}\n${place}\n${way}`
