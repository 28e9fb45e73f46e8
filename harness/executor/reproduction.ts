/**
 * Measures how often a run reproduces a violation. Repeated tests, CI, the minimizer, campaigns and bisection all use
 * it.
 */
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { MAX_SEED } from '../../results/contracts/run-parameters.ts'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { backends } from '../backends/index.ts'
import { runConcurrently } from '../base/promises.ts'
import type { Executor, RunResult } from './executor.ts'
import type { Job } from './job.ts'

/**
 * Whether a run shows an anomaly. Only a valid run counts as evidence against it: a system that is down, or that
 * crashes first, cannot show the anomaly even if it has the bug.
 * @param anomaly its type; undefined: any
 * @returns undefined if the run is inconclusive
 */
export const reproduces = (
  { outcome, anomalies }: Pick<VerdictRecord, 'outcome' | 'anomalies'>,
  anomaly: string | undefined,
): boolean | undefined => {
  if (anomalies.some(({ type }) => type === (anomaly ?? type))) return true
  return outcome === 'valid' ? false : undefined
}

/** How often an anomaly reproduced. `runs` counts only conclusive runs. */
export interface Reproduction extends ViolationCount {
  /** The number of inconclusive runs. */
  readonly unjudged: number
}

export interface ReproductionOptions {
  readonly executor: Pick<Executor, 'run' | 'backlog'>
  /** The jobs to execute, which must all use the same backend. The iterable may be infinite. */
  readonly jobs: Iterable<Job>
  /** The type of the anomaly; absent: any. */
  readonly anomaly?: string | undefined
  /** Decides before each run whether to stop. Runs that are already in progress still finish and count. */
  readonly isEnough?: (soFar: Reproduction) => boolean
  readonly onResult?: (result: RunResult, job: Job) => void
  readonly signal: AbortSignal
}

/**
 * Executes jobs, several at a time, and counts those that show an anomaly.
 * @example
 * const { violations, runs } = await measureReproduction({ executor, jobs: withSeeds(job, 5), signal })
 */
export const measureReproduction = async (options: ReproductionOptions): Promise<Reproduction> => {
  const { executor, anomaly, isEnough, onResult, signal } = options
  const jobs = options.jobs[Symbol.iterator]()
  const soFar = { violations: 0, runs: 0, unjudged: 0 }
  let last: Job | undefined
  const execute = async (job: Job): Promise<void> => {
    const result = await executor.run(job, signal)
    const isShown = reproduces(result.verdict, anomaly)
    soFar[isShown === undefined ? 'unjudged' : 'runs']++
    if (isShown) soFar.violations++
    onResult?.(result, job)
  }
  await runConcurrently(
    () => (last === undefined ? 1 : executor.backlog(last.spec.backend)),
    () => {
      if (signal.aborted || isEnough?.(soFar)) return undefined
      const next = jobs.next()
      if (next.done === true) return undefined
      last = next.value
      return execute(next.value)
    },
  )
  return soFar
}

/** Yields `count` copies of a job with consecutive seeds, starting at the job's seed plus `offset`. */
export const withSeeds = function* (job: Job, count: number, offset = 0): Generator<Job> {
  for (let nth = offset; nth < offset + count; nth++)
    yield { ...job, spec: { ...job.spec, seed: (job.spec.seed + nth) % (MAX_SEED + 1) } }
}

/** Repetitions of a job. On a deterministic backend they use other seeds, because the same seed gives the same run. */
export const repeatJob = (job: Job, count: number): Iterable<Job> =>
  backends[job.spec.backend].isDeterministic ? withSeeds(job, count, 1) : Array(count).fill(job)
