/** A hunt is a search that remembers every run, and stops at the first violation unless it is part of a campaign. */
import type { Reason } from '../../../results/outcome.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { CombinedConclusion } from '../../judge/conclusions.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import { Coverage } from './coverage.ts'
import { type RunChooser, Search, type SearchOptions } from './search.ts'

export interface HuntOptions extends SearchOptions {
  readonly chooser: RunChooser
  /** Executes the runs to the end of the budget, and returns its own reasons why the hunt is not valid. */
  readonly campaign?: { readonly search: Search; run(chooser: RunChooser): Promise<readonly Reason[]> } | undefined
  readonly expect?: string | undefined
  /** Called after each run. */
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
  const { chooser, campaign, maxRuns, expect, onProgress } = options
  const search = campaign?.search ?? new Search(options)
  const coverage = new Coverage()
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
      const learn = (result: RunResult) => {
        count(chosen, result)
        return chosen.learn?.(result)
      }
      return { ...chosen, learn }
    },
  }
  const more = campaign ? await campaign.run(watched) : await search.run(watched).then(() => [])
  coverage.hasEnded = chooser.hasEnded?.() ?? false
  coverage.search = chooser.summarize()
  const runs = coverage.runs.length
  const message = `ran ${runs} of ${maxRuns} runs before the time limit (--budget)`
  const isCutShort = runs < maxRuns && Number.isFinite(maxRuns) && search.leftMs <= 0
  const unfinished: Reason[] = isCutShort ? [{ code: 'not-run', message }] : []
  return { coverage, violation, summary: search.conclude([...more, ...unfinished], expect) }
}
