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
import type { ExecutedCodeInfo, RunCost } from '../backends/controls.ts'
import type { Activity } from '../judge/activity.ts'
import type { CheckLimits } from '../judge/limits.ts'
import type { ReportText } from '../judge/report.ts'
import type { Recording } from '../plugin/recording.ts'
import type { RunProgress } from '../run/progress.ts'
import type { Job } from './job.ts'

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
  /** Under the supervisor: two runs with the same digest took the same steps, and printed the same bytes. */
  readonly digest?: string
  /** A digest of the tested code and of the machine. */
  readonly build?: string
  /** Set if a known finding explains the violations of the run. `verdict` then leaves them out. */
  readonly isKnown?: true
  /** Set if a branch of the same run had a violation, and nothing explains the difference. */
  readonly isDoubted?: true
  /** A search sets this if one replica alone has failed, perhaps only for the lack of a peer. */
  readonly isDismissed?: boolean
  /** For a branch: names the process that has executed it, and keeps its snapshots. */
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

/** The result of a run that failed before it got a verdict. */
export const failedResult = ({ spec }: Pick<Job, 'spec'>, reason: Reason, tookMs = 0): RunResult => ({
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
