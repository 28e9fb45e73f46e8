/**
 * Runs cases in order, several in parallel, until the budget is used up. Infrastructure failures are retried.
 * Violations are never retried, because a valid second run does not refute the first. Instead, after all cases, the
 * schedules of violations are repeated to measure how often they violate the model.
 */
import { join } from 'node:path'
import { formatCaseLine } from '../../../results/ci/console.ts'
import { ciFiles } from '../../../results/ci/files.ts'
import type { CaseRecord } from '../../../results/ci/record.ts'
import { hasReason, INTERRUPTION, isInfrastructureFailure, type Reason } from '../../../results/contracts/outcome.ts'
import { withConfidenceInterval } from '../../../results/contracts/violation-share.ts'
import { isQuick } from '../../backends/index.ts'
import { classifyError } from '../../base/classify-error.ts'
import { monotonicMs } from '../../base/clock.ts'
import { runConcurrently } from '../../base/promises.ts'
import { describeResult, type Executor, failedResult, type RunResult } from '../../executor/executor.ts'
import { measureReproduction, repeatJob } from '../../executor/reproduction.ts'
import type { CheckOptions } from '../../search/guard/check.ts'
import { executeExactPlan, KnownFindings } from '../../search/guard/known.ts'
import { whyNoProof } from '../../search/guard/provable.ts'
import { FindingMemory } from '../../search/memory/fixed.ts'
import type { SurvivedCases } from '../../search/sweep/survived.ts'
import type { HuntReport } from '../hunt.ts'
import type { HuntProgress, SingleHuntRequest } from '../hunt-request.ts'
import type { Case } from './case.ts'
import { recordCase, recordCaseNotRun, recordStoppedCase } from './case-record.ts'
import type { CiConfig } from './config.ts'
import { recordHunt, recordRunningHunt } from './hunt-case.ts'
import { type CaseOutcome, runCase } from './run-case.ts'
import type { TimeBudget } from './time-budget.ts'

export interface RunnerOptions {
  readonly cases: readonly Case[]
  /** The cases of all shards. Their known findings hold for each shard. */
  readonly all?: readonly Case[]
  readonly config: Pick<CiConfig, 'retries' | 'again'>
  readonly executor: Pick<Executor, 'run' | 'backlog'>
  /** Executes a hunt, which chooses its own backend and so opens its own executor. */
  readonly hunt: (request: SingleHuntRequest, signal: AbortSignal) => Promise<HuntReport>
  readonly timeBudget: TimeBudget
  /** Aborts when the user interrupts the run. */
  readonly signal: AbortSignal
  /** Folder of the record. */
  readonly folder: string
  readonly printLine: (line: string) => void
  /** Gets the record of each case before its line is printed, and that of a hunt also while it runs. */
  readonly onRecord?: (one: Case, record: CaseRecord) => void
}

/** Its signal aborts when the user interrupts the run, and when the budget is used up. */
type Checking = CheckOptions & { readonly hunted: SurvivedCases[] }

/** Returns one record per case, in the order of the cases. */
export const runCases = async (running: RunnerOptions): Promise<readonly CaseRecord[]> => {
  const ending = AbortSignal.any([running.signal, running.timeBudget.end])
  const marked = (running.all ?? running.cases).flatMap(({ finding }) => (finding?.plan.known ? finding : []))
  const { executor, printLine, folder } = running
  const memory = new FindingMemory(join(folder, ciFiles.runs), marked, printLine)
  const checking: Checking = { executor, printLine, signal: ending, memory, hunted: [] }
  const known = new KnownFindings(marked, checking)
  const all = running.cases.map((one) => new Attempts(one, running, checking, known))
  await inBatches(all, running, (one) => one.begin())
  const waiting = all.filter(({ record }) => record === undefined)
  await inBatches(waiting, running, (one) => one.run())
  running.timeBudget.endRequiredCases()
  await inBatches(all, running, (one) => one.repeat())
  return all.map(({ record }) => record!)
}

const inBatches = async (
  all: readonly Attempts[],
  { executor }: RunnerOptions,
  step: (one: Attempts) => Promise<void>,
): Promise<void> => {
  for (const batch of groupByCluster(all)) {
    let next = 0
    await runConcurrently(
      () => executor.backlog(batch[0]!.one.run.backend),
      () => (next < batch.length ? step(batch[next++]!) : undefined),
    )
  }
}

/**
 * Groups consecutive cases by backend. The groups run one at a time, because simulations would take CPU time from
 * containers. A search uses all jobs, so it is a group of its own.
 */
const groupByCluster = (all: readonly Attempts[]): readonly (readonly Attempts[])[] => {
  const batches: Attempts[][] = []
  for (const one of all) {
    const first = batches.at(-1)?.[0]?.one
    if (first?.run.backend === one.one.run.backend && !isSearch(first) && !isSearch(one.one)) batches.at(-1)!.push(one)
    else batches.push([one])
  }
  return batches
}

const isSearch = ({ hunt, finding, run }: Case): boolean => hunt !== undefined || (!!finding && !isQuick(run.backend))

/** One case with its retries and repetitions. */
class Attempts {
  record: CaseRecord | undefined
  private last: RunResult | undefined
  /** The result of a finding's exact plan, until its check uses it. */
  private exact: RunResult | undefined

  constructor(
    readonly one: Case,
    private readonly running: RunnerOptions,
    private readonly checking: Checking,
    private readonly known: KnownFindings,
  ) {}

  /** Under a budget a finding keeps its turn, because a hunt could use up its time. */
  private get mayFollowHunt(): boolean {
    const { finding, run } = this.one
    const { cases, timeBudget, signal } = this.running
    if (!finding || finding.plan.known || run.expect || timeBudget.budgetMs !== undefined || signal.aborted)
      return false
    return whyNoProof(finding) === undefined && cases.some((other) => other.hunt && other.run.system === run.system)
  }

  /**
   * Runs the case, unless it is a finding that needs a search. That waits without a record for the hunts of its system,
   * and then leaves out what they have covered.
   */
  async begin(): Promise<void> {
    const { finding, name } = this.one
    if (finding && this.mayFollowHunt) {
      this.running.printLine(`replays    ${name}`)
      this.exact = await executeExactPlan(finding, this.checking)
      const needsSearch = ['valid', 'unknown'].includes(this.exact.verdict.outcome)
      if (needsSearch && !this.checking.memory?.read(finding, this.exact)) return
    }
    await this.run()
  }

  async run(): Promise<void> {
    this.record =
      this.recordIfRefused() ?? (await (this.one.hunt ? this.runHunt(this.one.hunt) : this.runWithRetries()))
    this.running.onRecord?.(this.one, this.record)
    // There may be thousands of skipped cases, and the final report summarizes them.
    if (this.record.result !== 'not-run') this.running.printLine(formatCaseLine(this.record))
  }

  /** Repeats the schedule of a violation to measure how often it violates the model. */
  async repeat(): Promise<void> {
    const { one, record, last } = this
    const { executor, config, timeBudget, printLine } = this.running
    if (record?.outcome !== 'violation' || last?.run === undefined || isSearch(one)) return
    const share = await measureReproduction({
      executor,
      jobs: repeatJob({ kind: 'test', spec: last.run, keep: 'never' }, config.again),
      isEnough: () => !timeBudget.fits(one),
      onResult: ({ verdict: { outcome } }) => printLine(`repeated   ${one.name}: ${outcome}`),
      signal: this.checking.signal,
    })
    if (share.runs > 0) this.record = { ...record, again: withConfidenceInterval(share) }
  }

  /** Returns a "not run" record if the user has interrupted or the case does not fit the budget. */
  private recordIfRefused(): CaseRecord | undefined {
    const { signal, timeBudget } = this.running
    if (signal.aborted) return recordCaseNotRun(this.one, 'not run: interrupted', [INTERRUPTION])
    return timeBudget.fits(this.one) ? undefined : this.leftOut('not run:', 'was too short')
  }

  private leftOut(what: string, why: string, reasons: readonly Reason[] = []): CaseRecord {
    const budget = `the budget of ${(this.running.timeBudget.budgetMs ?? 0) / 1000} s`
    return recordStoppedCase(this.one, `${what} ${budget} ${why}`, reasons)
  }

  /** A hunt is not retried, because it goes on by itself after a run that has failed. */
  private async runHunt(request: SingleHuntRequest): Promise<CaseRecord> {
    const { name, place } = this.one
    const { hunt, printLine, folder, signal } = this.running
    printLine(`starts     ${name}`)
    const begun = monotonicMs()
    const onPage = (progress: HuntProgress) =>
      this.running.onRecord?.(this.one, recordRunningHunt(this.one, progress, folder))
    const record = await hunt({ ...request, onPage }, this.checking.signal).then(
      (report) => {
        if (report.survived) this.checking.hunted.push(report.survived)
        return { ...recordHunt(request, report, folder), name, place }
      },
      (error: unknown) => recordCase(this.one, failedResult({ spec: this.one.run }, classifyError(error))),
    )
    const isStopped = record.outcome === 'interrupted' && !signal.aborted
    // A hunt that the budget has stopped still says how far it has got.
    return {
      ...record,
      ...(isStopped && this.leftOut('stopped:', 'was over', record.reasons)),
      tookMs: Math.round(monotonicMs() - begun),
    }
  }

  private async runWithRetries(): Promise<CaseRecord> {
    const { one } = this
    const { timeBudget, printLine, folder, signal } = this.running
    if (!isQuick(one.run.backend)) printLine(`starts     ${one.name}`)
    const retried: string[] = []
    let tookMs = this.exact?.tookMs ?? 0
    let ended: CaseOutcome
    for (;;) {
      const begun = monotonicMs()
      ended = await runCase(one, this.known, this.checking, this.exact)
      this.exact = undefined
      const { result } = ended
      tookMs += isSearch(one) ? monotonicMs() - begun : result.tookMs
      if (!this.mayRetry(result, retried.length)) break
      retried.push(describeResult(result))
      printLine(`retry      ${one.name}: ${retried.at(-1)}`)
    }
    const { result, summary, finding } = ended
    if (hasReason(result.verdict, 'not-run')) return this.recordIfRefused() ?? this.leftOut('not run:', 'was over')
    const durations = { tookMs: Math.round(tookMs), retried }
    if (summary.outcome === 'interrupted' && !signal.aborted)
      return { ...this.leftOut('stopped:', 'was over', summary.reasons), ...durations }
    timeBudget.recordDuration(one, one.finding ? result.tookMs : tookMs)
    this.last = result
    return {
      ...recordCase(one, result, folder, summary),
      ...durations,
      ...(finding && { findings: [finding], says: finding.says }),
    }
  }

  /**
   * Only infrastructure failures are retried. Misbehaviour of the tested system is a violation or unknown, and is
   * final.
   */
  private mayRetry({ verdict }: RunResult, retries: number): boolean {
    const { config, timeBudget } = this.running
    if (verdict.outcome !== 'error' || !isInfrastructureFailure(verdict.reasons[0]!)) return false
    return retries < config.retries && !this.checking.signal.aborted && timeBudget.fits(this.one)
  }
}
