/**
 * All runs go through an executor. It takes a specification and returns a result, on this host (`local.ts`) or on the
 * workers of a queue (`queue/coordinator.ts`). Tests, hunts, campaigns, CI, the minimizer and bisection differ only in
 * which specifications they send, and in what they conclude from the results.
 */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { testsApplication } from '../../results/contracts/application.ts'
import type { BackendName } from '../../results/contracts/backends.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { RunRecord, RunSpec, VerdictRecord } from '../../results/contracts/run.ts'
import type { ExecutedSchedule } from '../../results/contracts/schedule.ts'
import { makeUnjudgedVerdict } from '../../results/contracts/unjudged.ts'
import { pluralize } from '../../results/report/text.ts'
import type { KeptNode } from '../backends/cluster.ts'
import type { ExecutedCodeInfo, RunControls, RunCost } from '../backends/controls.ts'
import { isQuick } from '../backends/index.ts'
import type { Activity } from '../judge/activity.ts'
import type { CheckLimits } from '../judge/limits.ts'
import type { ReportText } from '../judge/report.ts'
import type { Recording } from '../plugin/recording.ts'
import type { RunProgress } from '../run/progress.ts'
import type { ViolationPolicy } from '../run/run.ts'

/** A commit of the repository in the working directory, and the shell command that builds it. */
export interface Commit {
  readonly hash: string
  readonly build?: string
}

/** Callbacks that show the progress of one run while it executes. */
export interface RunWatcher {
  readonly progress?: RunProgress
  /** Stops a run on virtual time for inspection. */
  readonly stop?: StopWatcher
}

/** Opens a shell beside the nodes of a run at some instants. */
export interface StopWatcher {
  /** The first instant. */
  readonly atNs: number
  /** Without a command, the shell is interactive. */
  readonly command: string | undefined
  onStop(): void
  /** Returns the next instant, ns; undefined lets the run go on to its end. */
  onShellEnd(end: ShellEnd): number | undefined | Promise<number | undefined>
}

export interface ShellEnd {
  readonly exitCode: number
  /** The instant that the user has asked for next, as text. */
  readonly next?: string
}

/** Receives the start, events and end of every run of an executor. */
export interface RunObserver {
  onStart(job: Job): void
  /** Receives fault events and observations, but not client operations. A simulated run sends no events. */
  onEvent(job: Job, event: HistoryEvent): void
  onEnd(job: Job, result: RunResult): void
}

/** A run to execute. It is plain data, and may cross processes and machines. */
export interface Job {
  readonly spec: RunSpec
  /**
   * Whether `spec` is a record from `planRun`, with at most another seed. It then runs as it is. The runner plans any
   * other specification, such as a variant from the minimizer, so that each run is planned once.
   */
  readonly isPlanned?: boolean
  /**
   * Which files stay in the store. With `unless-valid`, a valid run keeps only its record, its verdict and the text of
   * its report, unless it has excused a failure. With `never`, a simulation and a recorded branch stay in memory.
   */
  readonly keep: 'always' | 'unless-valid' | 'never'
  /** Set if nobody will read its report. */
  readonly withoutReport?: boolean
  /** The messages of a similar run without a violation. The report shows where the two runs part. */
  readonly passingLog?: string | undefined
  /** The command that repeats the run; absent: `schism replay` with its folder. */
  readonly command?: string
  /**
   * Marks a run of a search: the result includes `activity`, containers are reused where that is safe, and runs on
   * virtual time share their beginning.
   */
  readonly isSearch?: boolean
  /** Under the supervisor: the run uses no snapshot of an earlier run, and leaves none. */
  readonly startsAnew?: boolean
  /** Replaces the executor's limits for the checkers. */
  readonly limits?: Partial<CheckLimits>
  /** Runs the user's files as they are at this commit. Jobs for two commits must not overlap. */
  readonly commit?: Commit
  /** Under the supervisor: switches to a different timing perturbation from this moment on. */
  readonly branch?: NonNullable<RunControls['branch']>
  /** Under the supervisor: lists the system calls in the run's folder. */
  readonly isTraced?: boolean
  /** Under the supervisor: the result includes `recording`. */
  readonly isRecorded?: boolean
  /** For a recorded run that keeps no files: the result includes `build`. */
  readonly identifiesBuild?: boolean
  /** For a run of a search that also has `startsAnew`: see `RunControls`. */
  readonly coversNode?: boolean
  /** What to do when a violation is found during the run. Only the local executor supports this. */
  readonly onViolation?: ViolationPolicy
}

export interface RunResult {
  readonly verdict: VerdictRecord
  /** The run's record. Absent if the run never started or was lost, and for a simulated run without a violation. */
  readonly run?: RunRecord
  /** The run's folder in the store. Absent if no files were kept. */
  readonly folder?: string
  /** The text report. Absent for a simulated run that stayed in memory. */
  readonly report?: ReportText
  readonly activity?: Activity
  readonly recording?: Recording
  /** Both are present for a run of a search under the supervisor. */
  readonly code?: ExecutedCodeInfo
  readonly cost?: RunCost
  /** A digest of the tested code and of the machine. */
  readonly build?: string
  /** Set if a known finding explains the violations of the run. `verdict` then leaves them out. */
  readonly isKnown?: true
  /** Set if a branch of the same run had a violation, and nothing explains the difference. */
  readonly isDoubted?: true
  /** A search sets this if one replica alone has failed, perhaps only for the lack of a peer. */
  readonly isDismissed?: boolean
  /** For a recorded run: names the process that has executed it, and keeps its snapshots. */
  readonly runner?: string
  /** The schedule as it was executed. Present with `activity`, if there is a violation. */
  readonly executed?: ExecutedSchedule
  /** The nodes of a cluster that was left running. */
  readonly kept?: readonly KeptNode[]
  /** The simulated duration in seconds. Present only for a run that stayed in memory. */
  readonly simulatedS?: number
  /** How long the run took, ms, not counting the wait for a free core or a worker. */
  readonly tookMs: number
}

export interface Executor {
  /** How many runs on this backend take place at the same time. It changes when workers come and go. */
  concurrency(backend: BackendName): number
  /** How many jobs to keep submitted, so that no core waits for the next one. */
  backlog(backend: BackendName): number
  /**
   * Executes a run. Never rejects: every failure is reported as a reason in the verdict.
   * @param signal ends the run early: its faults are healed, and its history so far is checked
   * @param watcher shows the run live, if it takes place on this machine
   */
  run(job: Job, signal: AbortSignal, watcher?: RunWatcher): Promise<RunResult>
}

export interface ExecutorOptions {
  /** Folder of all runs. */
  readonly store: string
  readonly limits: CheckLimits
}

/**
 * Creates the job for one run of a hunt or campaign. A simulated run keeps no files, because its seed reproduces it.
 */
export const makeSearchJob = (spec: RunSpec): Job => ({
  spec,
  keep: isQuick(spec.backend) ? 'never' : 'unless-valid',
  isSearch: true,
})

/** The result of a run that failed before it got a verdict. */
export const failedResult = ({ spec }: Job, reason: Reason, tookMs = 0): RunResult => ({
  verdict: makeUnjudgedVerdict(`${spec.system}, seed ${spec.seed}`, reason),
  tookMs,
})

/** The verdict in one line. */
export const describeResult = ({ verdict, report }: RunResult): string =>
  report?.says ?? verdict.anomalies[0]?.summary ?? verdict.reasons[0]?.message ?? verdict.outcome

/** A run in a few words, for progress lines. */
export const describeRun = (spec: RunSpec): string => {
  const { workload, nodes, timeLimitS, concurrency, schedule } = spec
  const faults = [...new Set(schedule.episodes.map(({ fault }) => fault))]
  const load = schedule.calls ? pluralize(schedule.calls.length, 'operation') : pluralize(concurrency, 'client')
  const what = testsApplication(spec) ? '' : `${workload}, `
  return `${what}${pluralize(nodes, 'node')}, ${load}, ${timeLimitS} s, ${faults.join(', ') || 'no faults'}`
}
