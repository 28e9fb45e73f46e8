/**
 * A hunt runs many trials, several at a time, each with its own seed, until it finds a violation or reaches the end of the
 * seeds or the time limit. If several trials have found one by then, the lowest seed counts.
 */
import { monotonicMs } from '../clock.ts'
import { WithdrawnRun } from '../errors.ts'
import { keepBusy } from '../promises.ts'
import type { Hunter } from './hunter.ts'
import type { TrialSummary } from './summary.ts'
import type { Violation } from './violation.ts'

export interface HuntOptions {
  readonly hunter: Pick<Hunter, 'width' | 'playSeed'>
  readonly seeds: { readonly from: number; readonly to: number }
  /** Time limit, ms. */
  readonly budgetMs: number
  /** Whether to stop at the first violation, or to count all of them. */
  readonly until: 'violation' | 'end'
  readonly progress: (hunted: HuntResult) => void
  readonly signal: AbortSignal
}

export interface HuntResult {
  readonly trials: readonly TrialSummary[]
  /** Wall-clock time, ms. */
  readonly tookMs: number
  /** Combinations of active faults and message types, each once. */
  readonly situations: ReadonlySet<string>
  /** Number of runs after which the last new situation appeared. */
  readonly lastNew: number
  /** The violation of the lowest seed that has one. */
  readonly violation: Violation | undefined
}

/** @throws Error on a bug */
export const hunt = async (options: HuntOptions): Promise<HuntResult> => {
  const { seeds, budgetMs, hunter, until, signal, progress } = options
  const begun = monotonicMs()
  const trials: TrialSummary[] = []
  const situations = new Set<string>()
  let lastNew = 0
  let next = seeds.from
  let isOver = false
  let first: Violation | undefined
  const hunted = (): HuntResult => ({
    trials: trials.toSorted((a, b) => a.seed - b.seed),
    tookMs: monotonicMs() - begun,
    situations,
    lastNew,
    violation: first,
  })
  const play = async (seed: number): Promise<void> => {
    const { summary, newSituations, violation } = await hunter.playSeed(seed)
    trials.push(summary)
    if (violation !== undefined && (first?.run.seed ?? Infinity) > violation.run.seed)
      first = violation
    if (newSituations.some((situation) => !situations.has(situation))) lastNew = trials.length
    for (const situation of newSituations) situations.add(situation)
    if (summary.outcome === 'violation' && until === 'violation') isOver = true
    progress({ trials, tookMs: monotonicMs() - begun, situations, lastNew, violation: first })
  }
  await keepBusy(hunter.width, () => {
    if (isOver || next > seeds.to || monotonicMs() - begun >= budgetMs || signal.aborted)
      return undefined
    return play(next++).catch((error: unknown) => {
      // An interrupt ends the threads in the middle of their trials.
      if (!signal.aborted && !(error instanceof WithdrawnRun)) throw error
    })
  })
  return hunted()
}
