/** Minimizes a violation on any backend, and stores the smallest run as a finding. */

import { existsSync, rmSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { quote } from '../../../results/command-line.ts'
import { hasReason, listErrorReasons } from '../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { shortenPath } from '../../../results/replay-command.ts'
import type { ViolationCount } from '../../../results/sequential-test.ts'
import { updateLatestLink } from '../../../results/store.ts'
import { backends, isQuick } from '../../backends/index.ts'
import { requirePlugIn } from '../../base/catalog.ts'
import { monotonicMs } from '../../base/clock.ts'
import { describeResult, describeRun, type Executor, type RunResult } from '../../executor/executor.ts'
import { type Job, makeSearchJob, makeVariantJob } from '../../executor/job.ts'
import { measureReproduction, reproduces } from '../../executor/reproduction.ts'
import { Experiments } from '../../experiments/experiments.ts'
import { findPassingLog } from '../../experiments/neighbours.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { PrintLine } from '../../run/progress.ts'
import { measureVariants } from '../guard/evidence.ts'
import { applyExcuse, type SearchOptions } from '../loop/search.ts'
import { choosePolicy } from '../policy/choose.ts'
import { type Confirmation, confirmFinding } from './confirmation.ts'
import { exactStrategy, isMinimal, keepingStrategy } from './exact-passes.ts'
import { checkReplayDeterminism, type DeterminismResult } from './exactness.ts'
import { type Finding, type StoreOptions, storeFinding } from './finding.ts'
import { minimizeHastily } from './hasty.ts'
import { type CandidateRunner, Minimizer } from './minimizer.ts'
import { listAimedRuns } from './one-place.ts'
import { realTimeStrategy } from './real-time-passes.ts'
import { minimizeSeveralRuns } from './several-runs.ts'
import { simulationStrategy } from './simulation-passes.ts'
import { describeSize, measureRunSize } from './size.ts'
import { hasValidSchedule } from './valid-schedule.ts'
import { findViolation, type Violation } from './violation.ts'

export interface MinimizeOptions extends StoreOptions {
  /** No run starts after this time, ms. */
  readonly limitMs: number
  /**
   * Replaces `limitMs` by a number of candidate runs, so that the result does not depend on the speed of the host. With
   * 0, a finding on virtual time is not replayed either, because each replay boots the cluster.
   */
  readonly maxRuns?: number | undefined
  /** Other runs that may show the same anomaly and be easier to minimize; may be endless. */
  readonly similarRuns?: Iterable<RunRecord> | undefined
  /** Whether a fault at one request may take the place of a cut link or a killed service. Default: none may. */
  readonly mayPlace?: ((fault: string) => boolean) | undefined
  /** Keeps a new bug from shrinking into a known one. */
  readonly excuse?: SearchOptions['excuse']
  readonly printLine: PrintLine
  /** Stops the minimizer. The smallest run so far is still stored. */
  readonly signal: AbortSignal
}

export interface MinimizedFinding extends Finding {
  readonly smallest: Violation
  /** The number of candidate runs that were executed. */
  readonly candidates: number
  /** Whether it has faults without which it was not run to a reliable result. */
  readonly mayHaveNeedlessFaults: boolean
  /** Under the supervisor: whether replays of the smallest run gave the same bytes. */
  readonly exactness?: DeterminismResult
  /** Under the supervisor: whether it also shows without. */
  readonly confirmation?: Confirmation
}

/** Time limit for checking a simulated candidate, ms. A candidate that takes longer to check is not simpler. */
const CANDIDATE_CHECK_MS = 3000
/** Minimizing stops after this many infrastructure failures in a row, because the next run would probably fail too. */
const MAX_FAILURES = 3
/** On a nondeterministic backend, this share of the time is reserved for repeating the smallest run. */
const MEASURING_SHARE = 0.3
/** A finding that is saved is measured for as long as it may be minimized, and at least for so many ms or runs. */
const MIN_MEASURING = { ms: 60_000, runs: 12 }

/**
 * Minimizes a violation, and stores the smallest run as a finding.
 * @throws StoreError, EnvironmentError if storing fails
 */
export const minimize = async (found: Violation, options: MinimizeOptions): Promise<MinimizedFinding> => {
  const { executor, catalog, maxRuns, similarRuns, mayPlace, printLine, signal } = options
  const { isDeterministic, dependsOnMachine, recordsEvents } = backends[found.run.backend]
  const isCheap = isQuick(found.run.backend)
  const candidates = new ExecutorCandidateRunner(found.anomaly.type, options)
  if (maxRuns === 0 && dependsOnMachine) {
    const measured = await measure(found, options, 0)
    const finding = await storeFinding({ first: found, smallest: found, shrinkMs: 0, measured }, options)
    return { ...finding, smallest: found, candidates: 0, mayHaveNeedlessFaults: found.run.schedule.episodes.length > 0 }
  }
  const clock = maxRuns === undefined ? monotonicMs : createRunClock(candidates)
  const [limitMs, begun, begunMs] = [maxRuns ?? options.limitMs, clock(), monotonicMs()]
  const now = (): number => (signal.aborted || candidates.hasFailed ? Infinity : clock())
  const isKept = recordsEvents && isMinimal(found, catalog.faults)
  const slowStrategy = isKept ? keepingStrategy : isDeterministic ? exactStrategy : realTimeStrategy
  const aiming = recordsEvents && mayPlace && { catalog, mayPlace, record: candidates.record }
  const strategy = isCheap ? simulationStrategy : slowStrategy
  const system = requirePlugIn('system', catalog.systems, found.run.system)
  const start = (violation: Violation, until: number) =>
    new Minimizer(withScheduleOnly(violation), strategy, {
      system,
      faults: catalog.faults,
      candidates,
      aim: aiming ? (small) => listAimedRuns(small, aiming) : undefined,
      now,
      until,
    })
  const next = isKept ? 'it is minimal' : 'minimizing'
  const announce = (violation: Violation): void =>
    printLine(
      `seed ${violation.run.seed} shows ${violation.anomaly.type} (${describeSize(measureRunSize(violation))}); ${next}`,
    )
  // A candidate always runs to its end, so a limit that is shorter than one run allows none.
  const isTooShort = !isCheap && maxRuns === undefined && limitMs < found.result.tookMs
  const reducingMs = isTooShort ? 0 : limitMs * (isDeterministic ? 1 : 1 - MEASURING_SHARE)
  if (!isCheap) announce(found)
  const minimizer = isCheap
    ? undefined
    : await minimizeHastily(found, (violation, until = begun + reducingMs) => start(violation, until))
  const { first, smallest } = !minimizer
    ? await minimizeSeveralRuns(found, {
        now,
        limitMs,
        shrink: (violation, until) => start(violation, until).run(),
        findNext: (until) => start(found, until).find(similarRuns ?? []),
        progress: announce,
      })
    : { first: found, smallest: minimizer.best }
  const isLate = clock() >= begun + reducingMs
  if (!isKept) printLine(`minimized to ${describeSize(measureRunSize(smallest))}`)
  const measured = await measure(smallest, options, begun + limitMs - now())
  const passingLog = isDeterministic ? await candidates.findPassingLog(smallest.run) : undefined
  const checked = dependsOnMachine ? await checkReplayDeterminism(smallest, candidates, signal, passingLog) : undefined
  const { replay: result = smallest.result, ...exactness } = checked ?? { message: '' }
  candidates.removeFoldersExcept(result.folder)
  const shrinkMs = monotonicMs() - begunMs
  const minimized = { first, smallest: { ...smallest, result }, shrinkMs, measured, ...(!checked && { passingLog }) }
  const finding = await storeFinding(minimized, options)
  const policy = choosePolicy(smallest.run, options.catalog)
  const confirmation = dependsOnMachine ? await confirmFinding(smallest, policy, executor, signal) : undefined
  if (isLate && !isCheap)
    printLine(`minimizing ran out of time; to continue: npx schism shrink ${quote(shortenPath(finding.folder))}`)
  return {
    ...finding,
    smallest,
    candidates: candidates.count,
    mayHaveNeedlessFaults: minimizer?.needsAllFaults === false && smallest.run.schedule.episodes.length > 0,
    ...(checked && { exactness }),
    ...(confirmation && { confirmation }),
  }
}

const MAX_REDUCING_RUNS = 20

export type CandidateOptions = Pick<MinimizeOptions, 'catalog' | 'excuse' | 'printLine' | 'signal'> & {
  readonly executor: Pick<Executor, 'run' | 'backlog'>
  /** Whether a candidate's own report may be shown. */
  readonly needsFiles?: boolean
}

/** Makes a violation on virtual time smaller until that is enough, and keeps no files. */
export const reduceUntil = async (
  found: Violation,
  isEnough: (smallest: Violation) => boolean,
  { executor, catalog, signal }: CandidateOptions,
): Promise<Violation> => {
  const candidates = new ExecutorCandidateRunner(found.anomaly.type, { executor, catalog, signal, printLine() {} })
  const system = requirePlugIn('system', catalog.systems, found.run.system)
  const clock = createRunClock(candidates)
  let minimizer: Minimizer | undefined
  const isOver = (): boolean => isEnough(minimizer?.best ?? found) || candidates.hasFailed
  const now = (): number => (signal.aborted || isOver() ? Infinity : clock())
  const settings = { system, faults: catalog.faults, candidates, now, until: MAX_REDUCING_RUNS }
  minimizer = new Minimizer(withScheduleOnly(found), exactStrategy, settings)
  const smallest = await minimizer.run()
  candidates.removeFoldersExcept(undefined)
  return smallest
}

/**
 * A later check needs to know how readily a saved finding shows its bug. In real time, so does the reader of any
 * finding, as far as the limit allows.
 * @param left what minimizing has left of its limit, in ms or runs
 */
const measure = async (
  smallest: Violation,
  options: MinimizeOptions,
  left: number,
): Promise<ViolationCount | undefined> => {
  const { findings, limitMs, maxRuns, printLine } = options
  if (findings === undefined && (backends[smallest.run.backend].isDeterministic || left <= 0)) return undefined
  const least = maxRuns === undefined ? MIN_MEASURING.ms : MIN_MEASURING.runs
  const [allowed, begunMs] = [findings === undefined ? left : Math.max(maxRuns ?? limitMs, least), monotonicMs()]
  const isOver = (started: number): boolean => (maxRuns === undefined ? monotonicMs() - begunMs : started) >= allowed
  printLine('measuring how readily its variants show it')
  const measured = await measureVariants(smallest, { ...options, isOver })
  return measured.runs > 0 ? measured : undefined
}

/**
 * A clock on which each run takes 1 ms. Each reading takes a little too, or a pass without any valid candidate would
 * never end.
 */
const createRunClock = (candidates: ExecutorCandidateRunner): (() => number) => {
  let readings = 0
  return () => candidates.count + readings++ / 10_000
}

/** Candidates have explicit schedules, so this drops the parameters that generated the original schedule. */
const withScheduleOnly = (violation: Violation): Violation => {
  const { template: _, quietTimeS: __, faultIntervalS: ___, ...run } = violation.run
  return { ...violation, run }
}

/** Executes the candidates for one anomaly. */
export class ExecutorCandidateRunner implements CandidateRunner {
  count = 0
  last: RunResult | undefined
  private failures = 0
  private readonly folders: string[] = []

  constructor(
    private readonly anomaly: string,
    private readonly options: CandidateOptions,
  ) {}

  get hasFailed(): boolean {
    return this.failures >= MAX_FAILURES
  }

  async execute(...[runs, isEnough, onResult]: Parameters<CandidateRunner['execute']>): Promise<void> {
    const { executor, excuse, signal } = this.options
    const { anomaly } = this
    // The smallest run is replayed for its files. After a warm start, a run in memory may take other steps than that.
    const isInMemory = ({ backend, schedule }: RunRecord): boolean =>
      !this.options.needsFiles && backends[backend].recordsEvents === true && schedule.start !== 'warm'
    const jobs = function* (): Generator<Job> {
      for (const run of runs)
        yield isQuick(run.backend)
          ? { ...makeSearchJob(run), limits: { timeoutMs: CANDIDATE_CHECK_MS } }
          : { ...makeVariantJob(run), ...(isInMemory(run) && { keep: 'never' }) }
    }
    await measureReproduction({
      executor: {
        backlog: (backend) => executor.backlog(backend),
        run: async (job) => applyExcuse(await executor.run(job, signal), excuse && ((one) => excuse(one, 'candidate'))),
      },
      jobs: jobs(),
      anomaly,
      isEnough: () => isEnough() || this.hasFailed,
      signal,
      onResult: (result, { spec }) => {
        this.count++
        this.last = result
        if (result.folder !== undefined) this.folders.push(result.folder)
        // Ignore an interrupted run, because it did not execute its whole plan.
        if (hasReason(result.verdict, 'interrupted')) return
        const isShown = reproduces(result.verdict, anomaly)
        if (!isQuick(spec.backend)) this.report(spec, result, isShown)
        onResult(spec as RunRecord, isShown && findViolation(result, anomaly))
      },
    })
  }

  /** Executes a run that is no candidate. Its folder is removed with theirs. */
  async run(job: Job, signal: AbortSignal): Promise<RunResult> {
    const result = await this.options.executor.run(job, signal)
    if (result.folder !== undefined) this.folders.push(result.folder)
    return result
  }

  findPassingLog(finding: RunRecord): Promise<string | undefined> {
    // On virtual time, it continues from the snapshot of the run that has confirmed the violation.
    const kind = backends[finding.backend].recordsEvents
      ? ({ kind: 'search', isCaptured: true } as const)
      : ({ kind: 'replay' } as const)
    return new Experiments<RunResult>().conduct(
      findPassingLog(finding, (run) => this.isPossible(run)),
      (spec) => this.run({ ...kind, spec, keep: 'always', withoutReport: true }, this.options.signal),
    )
  }

  readonly record = async (spec: RunRecord): Promise<Recording | undefined> =>
    (await this.run({ kind: 'branch', spec, keep: 'never' }, this.options.signal)).recording

  isPossible(run: RunRecord): boolean {
    return hasValidSchedule(run, this.options.catalog)
  }

  /** Removes the stored candidates except `kept`, and marks `kept` as the latest run. */
  removeFoldersExcept(kept: string | undefined): void {
    const folders = this.folders.splice(0)
    for (const folder of folders) if (folder !== kept) rmSync(folder, { recursive: true, force: true })
    if (kept === undefined || !existsSync(kept)) return
    // Update `latest` only inside the store. A run from someone else lies in a folder that schism must not write to.
    const isInStore = folders.some((folder) => resolve(folder, '..') === resolve(kept, '..'))
    if (isInStore) updateLatestLink(dirname(kept), basename(kept))
  }

  private report(spec: Job['spec'], result: RunResult, isShown: boolean | undefined): void {
    // A failed fault is specific to this candidate, so it does not count as an infrastructure failure.
    const isBroken = listErrorReasons(result.verdict).some(({ code }) => code !== 'fault-failed')
    const known = `${isShown ? 'shows' : 'does not show'} ${this.anomaly}`
    // Many smaller runs have no verdict, as when their fault no longer meets its request. That is no failure.
    const said = isShown === undefined && isBroken ? describeResult(result) : known
    this.options.printLine(`${describeRun(spec)}: ${said}`, 'step')
    this.failures = isBroken && !isShown ? this.failures + 1 : 0
  }
}
