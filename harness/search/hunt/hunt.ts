/** A hunt is a search that remembers every run, and by default stops at the first violation. */
import type { Reason } from '../../../results/outcome.ts'
import type { CombinedConclusion } from '../../judge/conclusions.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import { Coverage } from './coverage.ts'
import { type RunChooser, Search, type SearchOptions } from './search.ts'

export interface HuntOptions extends SearchOptions {
  readonly chooser: RunChooser
  /** Whether to stop at the first violation, or to count all of them. */
  readonly until: 'violation' | 'end'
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
  const { chooser, until, maxRuns, expect, onProgress } = options
  const search = new Search(options)
  const coverage = new Coverage()
  let violation: Violation | undefined
  await search.run({
    ...chooser,
    learn: (run, result) => {
      coverage.add(run, result, search.tookMs)
      coverage.rules = search.tally.rules
      const found = findViolation(result)
      if (found && found.run.seed < (violation?.run.seed ?? Infinity)) violation = found
      if (result.verdict.outcome === 'violation' && until === 'violation') search.stop()
      onProgress?.(coverage)
      return chooser.learn(run, result)
    },
  })
  coverage.sweep = chooser.measureSweep?.() ?? []
  coverage.learned = chooser.describeSystem?.() ?? []
  const { runs } = search.tally
  const message = `ran ${runs} of ${maxRuns} runs before the time limit (--budget)`
  const isCutShort = runs < maxRuns && Number.isFinite(maxRuns) && search.leftMs <= 0
  const unfinished: Reason[] = isCutShort ? [{ code: 'not-run', message }] : []
  return { coverage, violation, summary: search.conclude(unfinished, expect) }
}
