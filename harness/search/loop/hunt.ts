/** A hunt is a search that sums up its runs, and stops at the first violation unless it is part of a campaign. */
import type { Reason } from '../../../results/outcome.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { CombinedConclusion } from '../../judge/conclusions.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { EarlierRun } from '../memory/run-log.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import type { Level } from '../sweep/agenda.ts'
import type { Coverage } from './coverage.ts'
import { type RunChooser, Search, type SearchOptions } from './search.ts'

export interface HuntOptions extends SearchOptions {
  readonly chooser: RunChooser
  /** The hunt adds its runs to this. */
  readonly coverage: Coverage
  /** Executes the runs to the end of the budget, and returns its own reasons why the hunt is not valid. */
  readonly campaign?: { run(search: Search, chooser: RunChooser): Promise<readonly Reason[]> } | undefined
  /** The runs of earlier hunts of the same build. They count towards the outcome. */
  readonly earlier?: readonly EarlierRun[] | undefined
  /** The hunt has no verdict if it does not get through this level. */
  readonly level?: Level | undefined
  /** A shard may get none of the faults. */
  readonly isShard?: boolean
  readonly expect?: string | undefined
  /** Called before and after each run. */
  readonly onChoice?: (chosen: ChosenRun) => void
  readonly onProgress?: (coverage: Coverage) => void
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
  const search = new Search(options)
  for (const [chosen, result] of options.earlier ?? []) {
    search.count(chosen, result)
    coverage.addEarlier(chosen, result)
  }
  coverage.rules = search.tally.rules
  let violation: Violation | undefined
  const count = (chosen: ChosenRun, result: RunResult): void => {
    coverage.add(chosen, result, search.tookMs)
    coverage.rules = search.tally.rules
    const found = findViolation(result)
    if (found && found.run.seed < (violation?.run.seed ?? Infinity)) violation = found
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
  const hasEnded = chooser.hasEnded?.() ?? false
  coverage.hasEnded = hasEnded && level === undefined
  coverage.search = chooser.summarize()
  const runs = coverage.runs.length
  const message = `ran ${runs} of ${maxRuns} runs before the time limit (--budget)`
  const isCutShort = runs < maxRuns && Number.isFinite(maxRuns) && search.leftMs <= 0
  const unfinished: Reason[] = isCutShort ? [{ code: 'not-run', message }] : []
  const why = level && search.tally.counts.violation === 0 && doubtLevel(level, hasEnded, coverage, options)
  if (why) unfinished.push({ code: 'too-few-verdicts', message: `level ${level} was not searched to its end: ${why}` })
  return { coverage, violation, summary: search.conclude([...more, ...unfinished], expect) }
}

const doubtLevel = (level: Level, hasEnded: boolean, { search, runs }: Coverage, { isShard }: HuntOptions) => {
  const { sweep } = search
  if (!hasEnded) return 'the hunt ended first'
  if (runs.length > 0 && runs.every(({ outcome }) => outcome !== 'valid')) return 'no run was valid'
  if (sweep === undefined) return !isShard && 'no sample has shown a place for a fault; hunt for a time instead'
  const isVain = sweep.levels.slice(0, level).some(({ done, undecided }) => undecided > done)
  return isVain && 'most of its faults missed their place or had no verdict'
}
