/**
 * Runs cases in order, several in parallel, until the budget is used up. Infrastructure failures are retried.
 * Violations are never retried, because a valid second run does not refute the first. Instead, after all cases, the
 * schedules of violations are repeated to measure how often they violate the model.
 */
import type { CaseRecord } from '../../results/ci/record.ts'
import { monotonicMs } from '../clock.ts'
import { exitCodes } from '../errors.ts'
import { countViolations } from '../judge/violation-share.ts'
import { keepBusy } from '../promises.ts'
import type { TestRequest } from '../run/request.ts'
import { removeLargeFiles } from './artifacts.ts'
import type { Case } from './case.ts'
import type { PlayCase } from './case-pool.ts'
import type { CiConfig } from './config.ts'
import type { CiEvent } from './events.ts'
import type { CaseJob, PlayedCase } from './play.ts'
import type { TimeBudget } from './time-budget.ts'
import { type EndedCase, recordCase, recordCaseNotRun } from './verdict.ts'

export interface RunnerOptions {
  readonly cases: readonly Case[]
  readonly config: Pick<CiConfig, 'retries' | 'again' | 'unfinished'>
  /** Number of parallel cases. Changes when workers come and go. */
  readonly widthFor: (cluster: Case['cluster']) => number
  readonly timeBudget: TimeBudget
  /** Aborts when the user interrupts the run. */
  readonly signal: AbortSignal
  readonly play: PlayCase
  /** Folder of the record, and folder of all runs. */
  readonly folder: string
  readonly store: string
  readonly budget: CaseJob['budget']
  readonly emit: (event: CiEvent) => void
}

/** Returns one record per case, in the order of the cases. */
export const runCases = async (running: RunnerOptions): Promise<readonly CaseRecord[]> => {
  const all = running.cases.map((one) => new Attempts(one, running))
  await inBatches(all, running, (one) => one.run())
  running.timeBudget.endRequiredCases()
  await inBatches(all, running, (one) => one.playAgain())
  return all.map(({ record }) => record!)
}

const inBatches = async (
  all: readonly Attempts[],
  { widthFor }: RunnerOptions,
  step: (one: Attempts) => Promise<void>,
): Promise<void> => {
  for (const batch of groupByCluster(all)) {
    let next = 0
    await keepBusy(
      () => widthFor(batch[0]!.one.cluster),
      () => (next < batch.length ? step(batch[next++]!) : undefined),
    )
  }
}

/** Groups consecutive cases with the same kind of cluster: simulations would take CPU time from containers. */
const groupByCluster = (all: readonly Attempts[]): readonly (readonly Attempts[])[] => {
  const batches: Attempts[][] = []
  for (const one of all) {
    const last = batches.at(-1)
    if (last?.[0]?.one.cluster === one.one.cluster) last.push(one)
    else batches.push([one])
  }
  return batches
}

/** One case with its retries and repetitions. */
class Attempts {
  record: CaseRecord | undefined
  /** Of the run and its retries. */
  private tookMs = 0
  private readonly retried: string[] = []
  /** The first run with a violation, and the result of the case at that time. */
  private violation: { readonly run: PlayedCase; readonly ended: EndedCase } | undefined

  constructor(
    readonly one: Case,
    private readonly running: RunnerOptions,
  ) {}

  async run(): Promise<void> {
    this.record = this.recordIfRefused() ?? (await this.runOnce())
    this.running.emit({ event: 'case-end', case: this.record })
  }

  /** Repeats the schedule of a violation to measure how often it violates the model. */
  async playAgain(): Promise<void> {
    if (this.violation === undefined) return
    const { run, ended } = this.violation
    const repeatViolation = await this.again(run)
    if (repeatViolation.runs > 0)
      this.record = recordCase(this.one, { ...ended, again: repeatViolation }, this.running.folder)
  }

  /** The record of a case that must not start, with the reason. */
  private recordIfRefused(): CaseRecord | undefined {
    const { signal, timeBudget } = this.running
    if (signal.aborted)
      return recordCaseNotRun(this.one, 'not run: interrupted', exitCodes.interrupted)
    return timeBudget.fits(this.one) ? undefined : this.leftOut('not run:', 'was too short')
  }

  private leftOut(what: string, why: string): CaseRecord {
    const { config, timeBudget } = this.running
    const code = config.unfinished === 'pass' ? exitCodes.valid : exitCodes.unknown
    const budget = `the budget of ${(timeBudget.budgetMs ?? 0) / 1000} s`
    return recordCaseNotRun(this.one, `${what} ${budget} ${why}`, code)
  }

  private async runOnce(): Promise<CaseRecord> {
    const { one, running } = this
    const { timeBudget, emit, folder } = running
    emit({ event: 'case-begin', name: one.name, cluster: one.cluster, command: one.command })
    const answer = await this.runWithRetries()
    if (answer.kind === 'withdrawn')
      return this.recordIfRefused() ?? this.leftOut('not run:', 'was over')
    timeBudget.recordDuration(one, this.tookMs)
    const ended = { answer, tookMs: this.tookMs, retried: this.retried }
    const record = recordCase(one, ended, folder)
    if (record.result === 'unknown' && timeBudget.end.aborted && !running.signal.aborted)
      return { ...this.leftOut('stopped:', 'was over'), tookMs: record.tookMs }
    if (record.code === exitCodes.violation && answer.kind === 'played')
      this.violation = { run: answer, ended }
    return record
  }

  /** Runs the case, with retries after infrastructure failures. */
  private async runWithRetries(): Promise<EndedCase['answer']> {
    const { one, running } = this
    for (;;) {
      const begun = monotonicMs()
      const answer = await running.play(this.job(one.request))
      this.tookMs += answer.tookMs ?? monotonicMs() - begun
      if (answer.kind !== 'played' || answer.verdict.outcome !== 'environment') return answer
      if (!this.mayRetry(running.config.retries)) return answer
      this.retried.push(answer.says)
      running.emit({
        event: 'retry',
        name: one.name,
        nth: this.retried.length,
        reason: answer.says,
      })
    }
  }

  private mayRetry(most: number): boolean {
    const { signal, timeBudget } = this.running
    return this.retried.length < most && !signal.aborted && timeBudget.fits(this.one)
  }

  private async again(first: PlayedCase): Promise<ReturnType<typeof countViolations>> {
    const { one, running } = this
    const verdicts: PlayedCase['verdict'][] = []
    for (let nth = 1; nth <= running.config.again; nth++) {
      if (running.signal.aborted || !running.timeBudget.fits(one)) break
      const { finding: _, ...job } = this.job(repeatSchedule(one, first, nth))
      const answer = await running.play(job)
      if (answer.kind !== 'played') break
      removeLargeFiles(answer.folder)
      verdicts.push(answer.verdict)
      running.emit({ event: 'again', name: one.name, nth, outcome: answer.verdict.outcome })
    }
    return countViolations(verdicts)
  }

  private job(request: TestRequest): CaseJob {
    const { one, running } = this
    const { store, budget } = running
    const { name, given, cluster, finding } = one
    return {
      name,
      given,
      request,
      cluster,
      store,
      budget,
      ...(finding === undefined ? {} : { finding }),
    }
  }
}

/** In a simulation or the machine, the same seed would repeat the identical run, so each repetition uses the next seed. */
const repeatSchedule = (
  { request, cluster }: Case,
  { run, folder }: PlayedCase,
  nth: number,
): TestRequest => {
  const { template: _, ...rest } = request
  const seed = cluster === 'sim' || cluster === 'vm' ? run.seed + nth : run.seed
  // A worker on another machine cannot read the file.
  const plan = { planFile: `${folder}/run.json`, schedule: run.schedule }
  return { ...rest, ...plan, workload: run.workload, faults: [], seed }
}
