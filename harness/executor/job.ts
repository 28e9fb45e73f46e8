/** A job is a run to execute, and its purpose. It is plain data, and may cross processes and machines. */
import type { RunRecord, RunSpec } from '../../results/contracts/run.ts'
import type { RunControls } from '../backends/controls.ts'
import { backends, isQuick } from '../backends/index.ts'
import type { CheckLimits } from '../judge/limits.ts'

export type Job = TestJob | ReplayJob | RetimedJob | SearchJob | BranchJob | CoverageJob

/** A commit of the repository in the working directory, and the shell command that builds it. */
export interface Commit {
  readonly hash: string
  readonly build?: string
}

interface AnyJob {
  readonly spec: RunSpec
  /**
   * Whether `spec` is a record from `planRun`, with at most another seed. It then runs as it is. The runner plans any
   * other specification, such as a variant from the minimizer, so that each run is planned once.
   */
  readonly isPlanned?: boolean
  /** Runs the user's files as they are at this commit. Jobs for two commits must not overlap. */
  readonly commit?: Commit
  /** Replaces the executor's limits for the checkers. */
  readonly limits?: Partial<CheckLimits>
  /**
   * Which files stay in the store. With `unless-valid`, a valid run keeps only its record, its verdict and the text of
   * its report, unless it has excused a failure. With `never`, a simulation and a branch stay in memory.
   */
  readonly keep: 'always' | 'unless-valid' | 'never'
  readonly withoutReport?: boolean
  /** Under the supervisor: whether the result has a `build`. */
  readonly identifiesBuild?: boolean
}

/** A run on a cluster of its own, from its start. */
export interface TestJob extends AnyJob {
  readonly kind: 'test'
  /** The command that repeats the run; absent: `schism replay` with its folder. */
  readonly command?: string
  /** Only the local executor supports this. */
  readonly onViolation?: {
    /** Whether the run is checked while it is in progress, and ends at its first violation. */
    readonly stops: boolean
    readonly keepsCluster: boolean
  }
}

/** An earlier run once more, for its files. */
interface ReplayJob extends AnyJob {
  readonly kind: 'replay'
  readonly keep: 'always'
  /** Under the supervisor: lists the system calls in the run's folder. */
  readonly isTraced?: boolean
  /** The messages of a similar run without a violation. The report shows where the two runs part. */
  readonly passingLog?: string | undefined
}

/** Under the supervisor: an earlier run, with another timing from a moment on. */
interface RetimedJob extends AnyJob {
  readonly kind: 'retimed'
  readonly from: NonNullable<RunControls['branch']>
}

/** One of many runs. Its result has an `activity`, and it reuses containers and snapshots where that is safe. */
interface SearchJob extends AnyJob {
  readonly kind: 'search'
  /** Under the supervisor: the run uses no snapshot of an earlier run, and leaves none unless it is captured. */
  readonly startsAnew?: boolean
  /** Under the supervisor: its logs have the nodes' traffic. It shares snapshots only with other such runs. */
  readonly isCaptured?: boolean
  readonly command?: string
}

/** A run of a search that continues from a snapshot where it can. Its result also has a `recording`. */
interface BranchJob extends AnyJob {
  readonly kind: 'branch'
}

/** A run of a search once more, to measure which functions of Node programs it reaches. */
interface CoverageJob extends AnyJob {
  readonly kind: 'coverage'
  readonly keep: 'never'
}

/** A simulated run keeps no files, because its seed reproduces it. */
export const makeSearchJob = (spec: RunSpec): SearchJob => ({
  kind: 'search',
  spec,
  keep: isQuick(spec.backend) ? 'never' : 'unless-valid',
})

/** A variant of a hunt's run. On virtual time it is a branch, and so continues from the hunt's snapshot. */
export const makeVariantJob = (spec: RunSpec): SearchJob | BranchJob =>
  backends[spec.backend].recordsEvents ? { ...makeSearchJob(spec), kind: 'branch' } : makeSearchJob(spec)

/** @param isSmall whether it is one of so many that none may write files */
export const toBranchJob = (run: RunRecord, isSmall: boolean): BranchJob => ({
  ...makeSearchJob(run),
  ...(isSmall && { keep: 'never' }),
  kind: 'branch',
  isPlanned: true,
})
