/**
 * The search loop of hunts and of the check of a finding: a chooser plans runs, the executor runs several at a time,
 * and the results are counted until the time or run budget is used up.
 */

import { rmSync } from 'node:fs'
import type { UsedExcuse } from '../../../checkers/core/excuses.ts'
import type { BackendName } from '../../../results/contracts/backends.ts'
import {
  deriveConclusion,
  hasReason,
  INTERRUPTION,
  isSuspicious,
  outcomeOfReason,
  type Reason,
} from '../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { backends, isQuick } from '../../backends/index.ts'
import { monotonicMs } from '../../base/clock.ts'
import { runConcurrently } from '../../base/promises.ts'
import { describeResult, describeRun, type Executor, type RunResult } from '../../executor/executor.ts'
import { type Job, makeSearchJob, toBranchJob } from '../../executor/job.ts'
import { type CombinedConclusion, OutcomeTally } from '../../judge/conclusions.ts'
import { withExcuses } from '../../judge/record.ts'
import type { PrintLine } from '../../run/progress.ts'
import type { LeastCoverage } from '../hunt/least.ts'
import type { ChosenRun, StrategyAccount } from '../hunt/scheduler.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import type { CaseIdentity, MapCase } from '../sweep/agenda.ts'
import { ExcusedRuns } from './excused-runs.ts'
import type { SweepCoverage } from './levels.ts'
import { describeFailedConfirmation, describeSuspicion, type Suspicion, toReason, toSuspicion } from './suspicions.ts'

/** Plans the runs of a search: see `../hunt/strategies.ts`. */
export interface RunChooser {
  next(): ChosenRun
  /** Whether nothing is left to try. */
  hasEnded?(): boolean
  /** Whether further runs would bring the hunt closer to its least search. */
  isBelowLeast?(): boolean
  /** The number of runs that have ended and wait in `learn`, without using a core. */
  countWaiting?(): number
  summarize(): SearchSummary
  /** The cases of its systematic search. */
  listCases?(): readonly MapCase[]
  listSurvived?(): readonly CaseIdentity[]
}

export interface SearchSummary {
  readonly strategies: readonly StrategyAccount[]
  /** What the systematic search has covered. Absent if there was none. */
  readonly sweep?: SweepCoverage | undefined
  /** Absent until the search has begun. */
  readonly least?: LeastCoverage
  /** What the runs have shown about the system, as phrases. */
  readonly learned: readonly string[]
}

export interface SearchOptions {
  readonly executor: Pick<Executor, 'run' | 'backlog'>
  readonly backend: BackendName
  /** No run starts after this time, ms. */
  readonly budgetMs: number
  /** While this holds, the budget does not apply. */
  readonly mayOverrun?: (() => boolean) | undefined
  /** The maximum number of runs that the chooser plans. */
  readonly maxRuns: number
  /**
   * Whether a known finding explains a violation. Such a run counts as valid. For a candidate of the
   * minimizer, which decides no verdict, it is enough that the finding might explain it.
   */
  readonly excuse?: ((violation: Violation, role?: 'candidate') => Promise<boolean>) | undefined
  /** Called when the first branch with some anomaly is about to be confirmed. */
  readonly onSuspicion?: (() => void) | undefined
  readonly printLine: PrintLine
  readonly signal: AbortSignal
}

/** The search stops after this many errors in a row, because the next run would probably fail too. */
const MAX_ERRORS = 3

const toFreshJob = (run: RunRecord): Job => ({ ...makeSearchJob(run), isPlanned: true, startsAnew: true })

/** The report of a few calls tells their story at once. The passing neighbour then continues from that start. */
const toConfirmingJob = (run: RunRecord): Job => {
  const { calls, checkpoints } = run.schedule
  const isCaptured = calls !== undefined && checkpoints === undefined
  return { ...makeSearchJob(run), isPlanned: true, startsAnew: true, isCaptured }
}

export const toKnownExcuse = ({ anomalies }: RunResult['verdict']): UsedExcuse => ({
  name: 'known-finding',
  count: 1,
  detail: anomalies[0]!.summary,
})

/** Turns a violation that a known finding explains into a valid run. */
export const applyExcuse = async (result: RunResult, excuse: SearchOptions['excuse']): Promise<RunResult> => {
  const violation = findViolation(result)
  if (violation === undefined || !(await excuse?.(violation))) return result
  const { report: _, verdict, ...rest } = result
  const conclusion = deriveConclusion(verdict.reasons.filter((one) => outcomeOfReason(one) !== 'unknown'))
  const rules = verdict.rules?.filter(({ status }) => status !== 'undecided') ?? []
  const valid = { ...verdict, ...conclusion, valid: true, anomalies: [], rules }
  return { ...rest, isKnown: true, verdict: withExcuses(valid, [toKnownExcuse(verdict)]) }
}

/**
 * Whether a lone replica may have gone wrong only for the lack of a peer. That can explain anything in a run without
 * faults, and a crash or a silence in any run. It does not excuse a wrong answer that only comes after a fault, a
 * memory bug or a data race.
 */
const mayLackPeer = ({ schedule }: RunRecord, { verdict: { outcome, anomalies, reasons } }: RunResult): boolean =>
  outcome === 'violation'
    ? !anomalies.some(({ type }) => type === 'sanitizer-report' || type === 'data-race') &&
      (schedule.episodes.length === 0 ||
        anomalies.some(({ checker, type }) => checker.startsWith('run-') || type === 'unreadable'))
    : outcome === 'error' || reasons.some(isSuspicious)

const dismiss = (result: RunResult): RunResult => {
  const message = 'the hunt has tried one replica alone, which may need a peer; that says nothing about the cluster'
  const conclusion = deriveConclusion([{ code: 'too-few-verdicts', message }])
  const verdict = { ...result.verdict, ...conclusion, valid: 'unknown' as const, anomalies: [], rules: [] }
  return { ...result, verdict, isDismissed: true }
}

/** The cost of a replay, with the boots and restores of the branch that it confirms. */
const addStarts = ({ cost }: RunResult, { cost: branch }: RunResult): RunResult['cost'] =>
  cost && branch
    ? { ...branch, ...cost, boots: cost.boots + branch.boots, restores: cost.restores + branch.restores }
    : cost

export class Search {
  readonly tally = new OutcomeTally()
  /** Counts all but the small runs. Those are many, and must not outvote the others. */
  private readonly fullRuns = new OutcomeTally()
  private readonly begunMs = monotonicMs()
  /** The violations of branches that wait for their replay, and those that it has neither confirmed nor refuted. */
  readonly suspicions = new Set<Suspicion>()
  /** A known bug may show in hundreds of branches, so each anomaly is announced once. */
  private readonly announced = new Set<string>()
  private started = 0
  private errors = 0
  private isStopped = false
  /** A run that a queue has withdrawn never reports back, so the search could wait for it for ever. */
  private hasLostRun = false

  private readonly logs: ExcusedRuns

  constructor(private readonly options: SearchOptions) {
    this.logs = new ExcusedRuns(options)
  }

  get tookMs(): number {
    return monotonicMs() - this.begunMs
  }

  get leftMs(): number {
    const { budgetMs, mayOverrun } = this.options
    return !this.hasLostRun && mayOverrun?.() ? Infinity : budgetMs - this.tookMs
  }

  /** Executes the chooser's runs until the budget is used up. Errors from `chooser` propagate. */
  async run(chooser: Omit<RunChooser, 'summarize'>): Promise<void> {
    const { executor, backend, maxRuns, signal } = this.options
    const running = new Set<Promise<void>>()
    await runConcurrently(
      () => executor.backlog(backend) + (chooser.countWaiting?.() ?? 0),
      () => {
        if (this.isStopped || this.leftMs <= 0 || signal.aborted || this.started >= maxRuns) return undefined
        // A run that is under way may still show new places.
        if (chooser.hasEnded?.()) return running.size > 0 ? Promise.race(running) : undefined
        const run: Promise<void> = this.runNext(chooser).finally(() => running.delete(run))
        running.add(run)
        return run
      },
    )
  }

  /** Starts no more runs. */
  stop(): void {
    this.isStopped = true
  }

  /** Executes and counts a run. Undefined if it did not take place, or was interrupted without a violation. */
  async execute(chosen: ChosenRun): Promise<RunResult | undefined> {
    const { run, isSmall, strategy } = chosen
    const { executor, printLine, signal } = this.options
    const isSlow = !isQuick(run.backend) && !isSmall
    const name = `seed ${run.seed}`
    if (isSlow) printLine(`${name}: ${describeRun(run)}`, 'step')
    const mayBranch = strategy !== undefined && backends[run.backend].recordsEvents
    const result = await (isSmall || mayBranch
      ? this.executeBranch(chosen)
      : this.excuse(await executor.run(toFreshJob(run), signal)))
    const { verdict } = result
    this.hasLostRun ||= hasReason(verdict, 'not-run')
    if (verdict.outcome === 'interrupted' || hasReason(verdict, 'not-run')) return undefined
    this.count(chosen, await this.logs.keep(run, result))
    if (isSlow) printLine(`${name}: ${describeOutcome(result)}`, 'step')
    this.errors = verdict.outcome === 'error' ? this.errors + 1 : 0
    if (this.errors === MAX_ERRORS) {
      printLine(`${MAX_ERRORS} runs in a row have failed; stopping`)
      this.stop()
    }
    return result
  }

  /** Counts a run towards the outcome. */
  count({ run, isSmall }: ChosenRun, result: RunResult): void {
    const { verdict, isDismissed } = result
    const name = `seed ${run.seed}`
    if (isDismissed) {
      this.tally.excuse({ name: 'dismissed-trial', count: 1, detail: name })
      return
    }
    // The run without calls only records the background traffic, and has nothing to judge.
    const isIdle = isSmall && run.schedule.calls?.length === 0 && run.schedule.episodes.length === 0
    if (!isIdle || verdict.outcome !== 'unknown') this.tally.add(verdict, name)
    if (!isSmall) this.fullRuns.add(verdict, name)
  }

  /** What keeps the search from being valid, however many of its runs are. */
  listProblems(): readonly Reason[] {
    return [...this.listOwnReasons(), ...this.tally.problems]
  }

  private listOwnReasons(): readonly Reason[] {
    const interruption = this.options.signal.aborted ? [INTERRUPTION] : []
    return [...interruption, ...this.suspicions.values().take(1).map(toReason)]
  }

  /** Computes the outcome of the search. @param more additional reasons that make the outcome not valid */
  conclude(more: readonly Reason[], expect: string | undefined): CombinedConclusion {
    const reasons = [...more, ...this.listOwnReasons()]
    return this.tally.conclude(reasons, expect, this.fullRuns.runs > 0 ? this.fullRuns : undefined)
  }

  /** A branch may continue from a snapshot. A violation or an error counts only if a run from the start has it too. */
  private async executeBranch(chosen: ChosenRun): Promise<RunResult> {
    const { run, isSmall = false, isLoneReplica } = chosen
    const { executor, printLine, onSuspicion, signal } = this.options
    const branched = await executor.run(toBranchJob(run, isSmall), signal)
    if (isLoneReplica && mayLackPeer(run, branched)) return dismiss(branched)
    const { outcome, anomalies } = branched.verdict
    const isFromStart = !isSmall && branched.cost?.restores === 0
    if (isFromStart || !['violation', 'error'].includes(outcome)) return this.excuse(branched)
    const suspicion = toSuspicion(run.seed, branched)
    if (outcome === 'error') return this.confirm(chosen, branched, suspicion)
    this.suspicions.add(suspicion)
    const anomaly = `${anomalies[0]?.checker} ${anomalies[0]?.type}`
    const isNew = !this.announced.has(anomaly)
    this.announced.add(anomaly)
    if (isNew) {
      printLine(describeSuspicion(suspicion))
      onSuspicion?.()
    }
    const result = await this.confirm(chosen, branched, suspicion)
    if (suspicion.doubt !== undefined) printLine(describeSuspicion(suspicion))
    else this.suspicions.delete(suspicion)
    if (isNew && suspicion.doubt === undefined) printLine(`the suspected violation ${describeSettlement(result)}`)
    return result
  }

  /** Returns the result that counts in place of the branch's. Notes in the suspicion if the question stays open. */
  private async confirm(chosen: ChosenRun, branched: RunResult, suspicion: Suspicion): Promise<RunResult> {
    const { run, isSmall, listParts, isRepeat } = chosen
    const { executor, signal } = this.options
    // A packed run may have several causes, and its parts tell them apart.
    const result = listParts ? branched : await this.excuse(branched)
    if (result.isKnown || (!listParts && (await isRepeat?.(result)))) return result
    if (result.folder !== undefined) rmSync(result.folder, { recursive: true, force: true })
    const part = await this.findViolatingPart(listParts?.(result) ?? [])
    const replay = part ?? (await executor.run(toConfirmingJob(run), signal))
    const recorded = { ...replay, ...omitUndefined({ recording: result.recording, cost: addStarts(replay, result) }) }
    if (result.verdict.valid !== false || replay.verdict.valid === false) return this.excuse(recorded)
    // A valid replay of a few calls shows that the snapshot was to blame. Otherwise the question stays open.
    if (isSmall && replay.verdict.outcome === 'valid' && result.cost?.restores !== 0) {
      const used = { name: 'unconfirmed-branch', count: 1, detail: describeResult(result) } as const
      // In the verdict, the excuse also counts for the hunts that reuse this run.
      return { ...recorded, verdict: { ...replay.verdict, excuses: [...(replay.verdict.excuses ?? []), used] } }
    }
    suspicion.doubt = describeFailedConfirmation(replay)
    return { ...recorded, isDoubted: true }
  }

  private excuse(result: RunResult): Promise<RunResult> {
    return applyExcuse(result, this.options.excuse)
  }

  /** Returns the first violation that one of these runs has, both as a branch and from the start. */
  private async findViolatingPart(parts: readonly RunRecord[]): Promise<RunResult | undefined> {
    const { executor, signal } = this.options
    for (const part of parts) {
      if ((await executor.run(toBranchJob(part, true), signal)).verdict.valid !== false) continue
      const replay = await executor.run(toConfirmingJob(part), signal)
      if (replay.verdict.valid === false) return replay
    }
    return undefined
  }

  private async runNext(chooser: Pick<RunChooser, 'next'>): Promise<void> {
    this.started++
    const chosen = chooser.next()
    const result = await this.execute(chosen)
    if (result !== undefined) await chosen.learn?.(result)
  }
}

const describeOutcome = (result: RunResult): string => {
  const { outcome, anomalies } = result.verdict
  const why = outcome === 'valid' ? '' : ` (${anomalies[0]?.type ?? describeResult(result)})`
  return `${outcome}${why} after ${Math.round(result.tookMs / 1000)} s`
}

const describeSettlement = ({ verdict, isKnown }: RunResult): string => {
  if (isKnown) return 'is a known finding'
  return verdict.valid === false ? 'is confirmed' : 'came from its snapshot: a run from the start is valid'
}
