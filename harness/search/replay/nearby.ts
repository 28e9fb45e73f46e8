/**
 * Searches near a recorded run: it executes the same calls and faults with other seeds, and so with another order of
 * threads and other delays. The run's own seed may give another history after a change of the code, or on another
 * machine.
 */
import { isAbandonment } from '../../../results/outcome.ts'
import type { RunSpec } from '../../../results/run.ts'
import type { Executor, RunResult } from '../../executor/executor.ts'
import { measureReproduction, withSeeds } from '../../executor/reproduction.ts'

/**
 * How many seeds to try on another machine, the run's own included. A race that shows in one run of five is missed once
 * in 200.
 */
export const SEEDS_ON_OTHER_MACHINE = 24

export interface NearbySearch {
  readonly run: RunSpec
  /** The result of the run's own seed. */
  readonly own: RunResult
  /** The number of seeds, the run's own included. */
  readonly seeds: number
  readonly isShown: (result: RunResult) => boolean
  readonly executor: Pick<Executor, 'run' | 'backlog'>
  readonly onResult?: (result: RunResult, seed: number) => void
  readonly signal: AbortSignal
}

/** Whether the run's own seed leaves the question open. */
export const needsNearbySearch = ({ own, isShown }: Pick<NearbySearch, 'own' | 'isShown'>) =>
  !isShown(own) && !['error', 'interrupted'].includes(own.verdict.outcome)

/**
 * Returns the seed whose run should be reported in place of the own one, if any. A seed that shows the violation comes
 * first.
 */
export const findNearbySeed = async (search: NearbySearch): Promise<number | undefined> => {
  const { run, own, isShown, executor, signal } = search
  const seeds: number[] = []
  const validSeeds: number[] = []
  const failedSeeds: number[] = []
  await measureReproduction({
    executor,
    jobs: withSeeds({ spec: run, keep: 'never' }, search.seeds - 1, 1),
    isEnough: () => seeds.length > 0,
    onResult: (result, { spec }) => {
      if (isShown(result)) seeds.push(spec.seed)
      else if (result.verdict.outcome === 'valid') validSeeds.push(spec.seed)
      else if (isAbandoned(result) || result.verdict.outcome === 'error') failedSeeds.push(spec.seed)
      search.onResult?.(result, spec.seed)
    },
    signal,
  })
  if (seeds.length === 0 && isAbandoned(own)) return undefined
  // A run that has failed may hide the violation, so it is repeated and reported.
  if (seeds.length === 0) seeds.push(...failedSeeds)
  // A fix can move the few calls of a finding into its fault, which leaves that seed without a verdict for good.
  if (seeds.length === 0 && own.verdict.outcome === 'unknown' && !signal.aborted) seeds.push(...validSeeds)
  return seeds.length === 0 ? undefined : Math.min(...seeds)
}

const isAbandoned = ({ verdict }: RunResult): boolean => verdict.reasons.some(isAbandonment)
