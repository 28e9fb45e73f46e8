/** The status line of a hunt: how much of the level is done, the time left, and what it is trying. */

import { pluralize } from '../../../results/report/text.ts'
import { monotonicMs } from '../../base/clock.ts'
import { describeRun } from '../../executor/executor.ts'
import type { HuntLevel, LeastCoverage } from '../hunt/least.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { Coverage } from './coverage.ts'
import { describeOpenLevel, formatEffort, type LevelCoverage, listLevels } from './levels.ts'
import type { RunChooser, SearchOptions } from './search.ts'
import { countSuspicions } from './suspicions.ts'

/** Counting the cases of all levels takes some time, ms. */
const RECOUNT_MS = 1000

export interface StatusOptions extends Pick<SearchOptions, 'budgetMs' | 'maxRuns'> {
  readonly chooser: Pick<RunChooser, 'summarize'>
  readonly coverage: Pick<Coverage, 'runs' | 'tookMs' | 'suspicions'>
  /** The level with which the hunt ends. */
  readonly level: HuntLevel | undefined
  readonly isBudgetOpen: boolean
  readonly jobs: number
}

export class HuntStatus {
  /** The newest run. */
  chosen: ChosenRun | undefined
  private readonly begunMs = monotonicMs()
  private levels: readonly LevelCoverage[] = []
  private least: LeastCoverage | undefined
  private countedMs = -Infinity

  constructor(private readonly options: StatusOptions) {}

  /** @example ['level 1: 13 of 193', 'about 2 min left'] */
  describeRest(): readonly string[] {
    const { chooser, budgetMs, isBudgetOpen } = this.options
    if (monotonicMs() - this.countedMs >= RECOUNT_MS) {
      const summary = chooser.summarize()
      this.levels = listLevels(summary)
      this.least = summary.least
      this.countedMs = monotonicMs()
    }
    const { least } = this
    const levels = this.levels.filter(({ level }) => level <= (this.options.level ?? Infinity))
    const isOverrun = isBudgetOpen && least?.isOpen === true
    const budgetLeftMs = isOverrun ? Infinity : Math.max(0, budgetMs - (monotonicMs() - this.begunMs))
    const [workMs, scope] = this.estimateWork(levels)
    // Without levels, only the budget ends a hunt.
    const endsWithBudget = workMs > 0 ? budgetLeftMs < workMs : this.levels.length === 0 && budgetLeftMs < Infinity
    const due = least?.isOpen && least.level === 0 && least.missing[0] ? [`${least.missing.join(', ')} still due`] : []
    return [
      ...due,
      ...describeOpenLevel(levels),
      ...(workMs > 0 ? [`about ${formatEffort(workMs)} left${scope}`] : []),
      ...(endsWithBudget && budgetLeftMs > 0 ? [`the budget ends in ${formatEffort(budgetLeftMs)}`] : []),
    ]
  }

  /** The time for the runs or levels that the user has asked for, or else for the open level; 0 if unknown. */
  private estimateWork(levels: readonly LevelCoverage[]): readonly [ms: number, scope: string] {
    const { coverage, level, maxRuns, jobs } = this.options
    const { length: done } = coverage.runs
    if (maxRuns < Infinity) return [done === 0 ? 0 : (coverage.tookMs / done) * (maxRuns - done), '']
    if (level !== undefined) return [levels.reduce((sum, { leftMs }) => sum + leftMs, 0) / jobs, '']
    return [(levels.find(({ waiting }) => waiting > 0)?.leftMs ?? 0) / jobs, ' in this level']
  }

  describe(): string {
    const { chosen } = this
    const { runs, suspicions } = this.options.coverage
    const violations = runs.filter(({ outcome }) => outcome === 'violation').length
    return [
      `${pluralize(runs.length, 'run')}${violations === 0 ? '' : `, ${pluralize(violations, 'violation')}`}`,
      ...countSuspicions(suspicions),
      ...this.describeRest(),
      ...(chosen ? [`trying ${chosen.title ?? describeRun(chosen.run)}`] : []),
    ].join('; ')
  }
}
