/** The runs that a systematic search has yet to make, and what it has covered. */
import type { RunRecord } from '../../../results/run.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint } from '../../plugin/recording.ts'
import { findLeast } from '../hunt/variety.ts'

/** What a run covers, if its fault takes effect. */
export type CoverageGoal = Pick<FaultPoint, 'unit' | 'place' | 'way'>

interface Task {
  /** Tasks with a lower rank come first, and of equal ones the oldest. */
  readonly rank: number
  /** Its groups of similar tasks. Once it is taken, it adds this much to the ranks of the others in each group. */
  readonly groups: readonly (readonly [name: string, step: number])[]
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
  private readonly groupRanks = new Map<string, number>()

  /** @param key tasks with the same key do the same. Only the one with the lowest rank runs */
  add(key: string, task: Task): void {
    if (this.taken.has(key) || (this.waiting.get(key)?.rank ?? Infinity) <= task.rank) return
    this.waiting.set(key, task)
    if (task.goal && !this.goals.has(toGoalKey(task.goal)))
      this.goals.set(toGoalKey(task.goal), { ...task.goal, isCovered: false })
  }

  take(): Task | undefined {
    const { waiting, groupRanks } = this
    if (waiting.size === 0) return undefined
    const [key, task] = findLeast([...waiting], ([, { rank, groups }]) =>
      groups.reduce((sum, [name]) => sum + (groupRanks.get(name) ?? 0), rank),
    )
    waiting.delete(key)
    this.taken.add(key)
    for (const [name, step] of task.groups) groupRanks.set(name, (groupRanks.get(name) ?? 0) + step)
    return task
  }

  cover(goal: CoverageGoal): void {
    this.goals.get(toGoalKey(goal))!.isCovered = true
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
}

export const toGoalKey = ({ unit, place, way = '' }: CoverageGoal): string => `${unit}\n${place}\n${way}`
