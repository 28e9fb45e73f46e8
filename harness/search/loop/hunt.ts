/** A hunt is a search that sums up its runs, and stops at the first violation unless it is part of a campaign. */
import type { UsedExcuse } from '../../../checkers/core/excuses.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import { omitUndefined } from '../../../results/defined.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { CombinedConclusion } from '../../judge/conclusions.ts'
import type { HuntLevel } from '../hunt/least.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { EarlierRun } from '../memory/run-log.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import { excuseAges } from '../sweep/age.ts'
import type { Coverage } from './coverage.ts'
import { describeOpenLevel } from './levels.ts'
import { type RunChooser, Search, type SearchOptions } from './search.ts'

export interface HuntOptions extends SearchOptions {
  readonly chooser: RunChooser
  /** The hunt adds its runs to this. */
  readonly coverage: Coverage
  /** Executes the runs to the end of the budget, and returns its own reasons why the hunt is not valid. */
  readonly campaign?: { run(search: Search, chooser: RunChooser): Promise<readonly Reason[]> } | undefined
  /** The runs of earlier hunts of the same build. They count towards the outcome. */
  readonly earlier?: readonly EarlierRun[] | undefined
  /** The level with which the chooser ends. */
  readonly level?: HuntLevel | undefined
  /** Set if the user has given no budget. The hunt then goes on at least to the end of its least search. */
  readonly isBudgetOpen?: boolean
  readonly expect?: string | undefined
  /** Called before and after each run. */
  readonly onChoice?: (chosen: ChosenRun) => void
  readonly onProgress?: (coverage: Coverage) => void
  readonly onViolation?: (violation: Violation) => void
}

export interface HuntResult {
  readonly coverage: Coverage
  readonly summary: CombinedConclusion
  /** If several runs have a violation, this is the one with the lowest seed. */
  readonly violation: Violation | undefined
}

/** Executes runs until the first violation or the end of the budget. @throws UsageError if a run cannot be planned */
export const runHunt = async (options: HuntOptions): Promise<HuntResult> => {
  const { chooser, coverage, campaign, maxRuns, level, expect, onProgress } = options
  const search = new Search({ ...options, mayOverrun: options.isBudgetOpen ? chooser.isBelowLeast : undefined })
  for (const [chosen, result] of options.earlier ?? []) {
    search.count(chosen, result)
    coverage.addEarlier(chosen, result)
  }
  coverage.rules = search.tally.rules
  coverage.suspicions = search.suspicions
  let violation: Violation | undefined
  const count = (chosen: ChosenRun, result: RunResult): void => {
    coverage.add(chosen, result, search.tookMs)
    coverage.rules = search.tally.rules
    const found = findViolation(result)
    if (found && found.run.seed < (violation?.run.seed ?? Infinity)) violation = found
    if (found) options.onViolation?.(found)
    if (result.verdict.outcome === 'violation' && campaign === undefined) search.stop()
    onProgress?.(coverage)
  }
  const watched: RunChooser = {
    ...chooser,
    next: () => {
      const chosen = chooser.next()
      options.onChoice?.(chosen)
      const learn = (result: RunResult) => {
        count(chosen, result)
        return chosen.learn?.(result)
      }
      return { ...chosen, learn }
    },
  }
  const more = campaign ? await campaign.run(search, watched) : await search.run(watched).then(() => [])
  coverage.hasEnded = !level && chooser.hasEnded?.() === true
  coverage.search = chooser.summarize()
  const runs = coverage.runs.length
  const message = `ran ${runs} of ${maxRuns} runs before the time limit (--budget)`
  const isCutShort = runs < maxRuns && Number.isFinite(maxRuns) && search.leftMs <= 0
  const unfinished: Reason[] = isCutShort ? [{ code: 'not-run', message }] : []
  const reasons = [...more, ...unfinished]
  // Any other reason says more than that the hunt has not got far.
  if (search.conclude(reasons, undefined).outcome === 'valid') {
    reasons.push(...coverage.search.least!.reasons)
    if (reasons.length === 0) search.tally.excuse(...listExcuses(coverage, search))
  }
  return { coverage, violation, summary: search.conclude(reasons, expect) }
}

const listExcuses = (coverage: Coverage, { tally }: Search): readonly UsedExcuse[] => {
  const { least, sweep: { levels = [], scope } = {} } = coverage.search
  const isCutOff = !coverage.hasEnded && (least!.level === 0 || !levels.at(-1)?.isComplete)
  const used: UsedExcuse[] = [
    { name: 'reused-result', count: coverage.earlierRuns },
    {
      name: 'outvoted-run',
      count: tally.counts.unknown,
      ...omitUndefined({ detail: tally.examples.unknown?.message }),
    },
    { name: 'cut-off-search', count: Number(isCutOff), ...omitUndefined({ detail: describeOpenLevel(levels)[0] }) },
    excuseAges(scope?.age),
    ...least!.excuses,
  ]
  return used.filter(({ count }) => count > 0)
}
