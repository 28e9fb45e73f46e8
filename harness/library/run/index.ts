/**
 * Whole runs from code. Each function rejects unless its runs had the expected outcome, so a test that just
 * awaits it fails on a violation or a missing verdict. docs/guides/library.md is the guide.
 */
import { UsageError } from '../../base/errors.ts'
import { callInChildProcess } from './call.ts'
import type { HuntOptions, Path, ReplayOptions, ShrinkOptions, TestOptions } from './options.ts'
import type { Result } from './result.ts'

export type { Outcome, Reason } from '../../../results/contracts/outcome.ts'
export type { RunEvent } from './events.ts'
export type {
  CommonOptions,
  Duration,
  HuntOptions,
  Path,
  ReplayOptions,
  ShrinkOptions,
  TestOptions,
} from './options.ts'
export { type Finding, type Result, RunError } from './result.ts'

/**
 * Starts a cluster, runs clients and faults, and checks the history, as `schism test` does. The files of the run go to
 * `store`, by default `results/runs`. Without `seed`, every call picks a new one.
 * @throws RunError with the proof and the report's path, unless all runs are valid or show the violation in `expect`
 * @throws UsageError for an invalid option, before any run starts
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { runTest } from 'schism'
 *
 * const result = await runTest({ system: 'raft', backend: 'sim', timeLimit: '2s', rate: 50, seed: 1 })
 * assert.equal(result.outcome, 'valid')
 * ```
 */
export const runTest = (options: TestOptions): Promise<Result> => callInChildProcess('runTest', options)

/**
 * Executes many runs with random workloads and faults until one breaks the promise, and minimizes that run, as `schism
 * hunt` does. It simulates the system if it can. It ends after `runs`, `seeds` or `budget`.
 * @throws RunError with the minimized proof, unless the hunt is valid or finds the violation in `expect`
 * @throws UsageError for an invalid option, before any run starts
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { hunt } from 'schism'
 *
 * const result = await hunt({ system: 'raft', faults: ['kill'], timeLimit: '3s', rate: 20, seeds: '1..2', jobs: 1 })
 * assert.equal(result.runs.length, 2)
 * ```
 */
export const hunt = (options: HuntOptions): Promise<Result> => callInChildProcess('hunt', options)

/**
 * Removes faults, operations, clients and nodes from a run as long as its anomaly remains, as `schism shrink` does. The
 * result has the smallest run as `finding`, also if the time is over or the call is aborted while it minimizes.
 * @param run the result of another call, the folder of a run or a finding, or the ID of a run in the store
 * @throws RunError if the violation does not occur again
 * @throws UsageError if the run has no violation, or for an invalid option
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { runTest, shrink } from 'schism'
 *
 * const failed = await runTest({
 *   system: 'raft',
 *   options: { bug: 'RA4' },
 *   backend: 'sim',
 *   timeLimit: '2s',
 *   rate: 50,
 *   seed: 1,
 *   expect: 'violation',
 * })
 * const { finding } = await shrink(failed, { shrinkRuns: 5, jobs: 1 })
 * assert(finding !== undefined && finding.after.operations <= finding.before.operations)
 * ```
 */
export const shrink = async (run: Result | Path, options: ShrinkOptions = {}): Promise<Result> =>
  callInChildProcess('shrink', options, nameRun('shrink', run))

/**
 * Executes a run, a finding or a known bug again, as `schism replay` does. It passes if the system now keeps its
 * promise, which makes a finding a regression test. If the run used your own system, name it again in `system`.
 * @param run the result of another call, the folder of a run or a finding, the ID of a run in the store, or a known bug
 * @throws RunError with the proof and the report's path, unless all runs are valid or show the violation in `expect`
 * @throws UsageError if there is no such run, or for an invalid option
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { replay, runTest } from 'schism'
 *
 * const failed = await runTest({
 *   system: 'raft',
 *   options: { bug: 'RA4' },
 *   backend: 'sim',
 *   timeLimit: '2s',
 *   rate: 50,
 *   seed: 1,
 *   expect: 'violation',
 * })
 * // Only this run. That the bug is gone takes the check of a finding.
 * const fixed = await replay(failed, { options: { bug: 'none' }, runs: 1 })
 * assert.equal(fixed.outcome, 'valid')
 * ```
 */
export const replay = async (run: Result | Path, options: ReplayOptions = {}): Promise<Result> =>
  callInChildProcess('replay', options, nameRun('replay', run))

const nameRun = (name: string, run: Result | Path): Path => {
  const path = typeof run === 'string' || run instanceof URL ? run : (run?.finding ?? run)?.folder
  if (path) return path
  throw new UsageError(
    `${name}: expected the path of a run or a finding, or a result that has a folder, as its first argument`,
  )
}
