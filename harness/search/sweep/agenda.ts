/** The runs that a systematic search has yet to make, and what it has covered. */
import type { RunRecord } from '../../../results/run.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint } from '../../plugin/recording.ts'

/** What a run covers, if its fault takes effect. */
export type CoverageGoal = Pick<FaultPoint, 'unit' | 'place' | 'way'>

/**
 * Tasks of one kind, such as the single faults of one set of calls. Each of them puts the others back, by its length.
 */
export class TaskGroup {
  spentS = 0
}

/**
 * What a second of virtual time adds to the ranks in a lane. So all lanes get a share, and long runs do not crowd out
 * short ones.
 */
const RANK_PER_SECOND = 0.004

const rankOf = (task: Task | undefined): number =>
  (task?.lanes ?? []).reduce((rank, { spentS }) => rank + RANK_PER_SECOND * spentS, task?.rank ?? Infinity)

interface Task {
  /** Tasks with a lower rank come first, and of equal ones the oldest. */
  readonly rank: number
  readonly lanes?: readonly TaskGroup[]
  readonly goal?: CoverageGoal
  plan(): RunRecord
  learn(result: RunResult): void
}

/** What a search has covered of one unit, such as the kinds of requests. */
export interface UnitCoverage {
  readonly unit: string
  /** The distinct places that runs have shown. */
  readonly places: number
  /** For each way to fail, the places at which it was tried. */
  readonly tried: Readonly<Record<string, number>>
  /** The pairs of a place and a way that no run has tried, or that had no verdict. */
  readonly left: number
}

export class SweepQueue {
  private readonly waiting = new Map<string, Task>()
  private readonly taken = new Set<string>()
  private readonly goals = new Map<string, CoverageGoal & { isCovered: boolean }>()
  private anonymous = 0

  /** @param key tasks with the same key do the same. Only the one with the lowest rank runs */
  add(task: Task, key = `${this.anonymous++}`): void {
    if (this.taken.has(key) || (this.waiting.get(key)?.rank ?? Infinity) <= task.rank) return
    this.waiting.delete(key)
    this.waiting.set(key, task)
    if (task.goal && !this.goals.has(toGoalKey(task.goal)))
      this.goals.set(toGoalKey(task.goal), { ...task.goal, isCovered: false })
  }

  take(): Task | undefined {
    const [key, task] = this.findFirst() ?? []
    if (key === undefined) return undefined
    this.waiting.delete(key)
    this.taken.add(key)
    return task
  }

  cover(goal: CoverageGoal): void {
    this.goals.get(toGoalKey(goal))!.isCovered = true
  }

  /** Whether any task has had this goal. */
  has(goal: CoverageGoal): boolean {
    return this.goals.has(toGoalKey(goal))
  }

  measure(): readonly UnitCoverage[] {
    const all = [...this.goals.values()]
    return [...new Set(all.map(({ unit }) => unit))].map((unit) => {
      const own = all.filter((goal) => goal.unit === unit)
      const tried: Record<string, number> = {}
      for (const { way = 'tried', isCovered } of own) if (isCovered) tried[way] = (tried[way] ?? 0) + 1
      const places = new Set(own.map(({ place }) => place)).size
      return { unit, places, tried, left: own.filter(({ isCovered }) => !isCovered).length }
    })
  }

  private findFirst(): readonly [string, Task] | undefined {
    let first: readonly [string, Task] | undefined
    for (const entry of this.waiting) if (rankOf(entry[1]) < rankOf(first?.[1])) first = entry
    return first
  }
}

export const toGoalKey = ({ unit, place, way = '' }: CoverageGoal): string => `${unit}\n${place}\n${way}`
