/** What `schism test` and `schism replay` share: they execute some runs, and print the report of the worst. */
import { outcomes, type Reason } from '../../results/outcome.ts'
import type { RunRecord } from '../../results/run.ts'
import { describeShare, withInterval } from '../../results/violation-share.ts'
import { recordCase } from '../ci/case-record.ts'
import { JUnitFile } from '../ci/junit-file.ts'
import { monotonicMs } from '../clock.ts'
import { describeResult, type Executor, type Job, type RunResult } from '../executor/executor.ts'
import { measureReproduction } from '../executor/reproduction.ts'
import { concludeRuns, type Summary } from '../judge/conclusions.ts'
import type { Progress } from '../run/progress.ts'
import { type Arguments, printJson, warn } from './command.ts'
import type { Execution } from './execution.ts'
import { budgetOption, junitOption, runsOption } from './shared-options.ts'

export const repetitionOptions = {
  runs: { ...runsOption, max: 100_000, usually: '1' },
  budget: { ...budgetOption, usually: 'none' },
  ...junitOption,
}

export interface Batch {
  /** The first of the runs. */
  readonly run: RunRecord
  readonly jobs: Iterable<Job>
  readonly count: number
  /** Whether all runs are the same by construction, so that their share of violations says nothing. */
  readonly isExact?: boolean
  readonly execution: Execution
  readonly progress: Progress
  readonly signal: AbortSignal
  /** Looks at all results before they are printed: adds lines, fields of the JSON document, and reasons. */
  readonly review?: (results: readonly RunResult[]) => Review
}

export interface Review {
  readonly lines: readonly string[]
  readonly json: object
  readonly reasons: readonly Reason[]
}

/** Executes the runs, and prints the worst one and the share of violations. */
export const runAndReport = async (
  args: Arguments<typeof repetitionOptions>,
  batch: Batch,
): Promise<Summary> => {
  const { run, count, signal } = batch
  const junit = args.junit === undefined ? undefined : new JUnitFile(args.junit)
  const { results, share } = await execute(batch, args.budget)
  const { lines = [], json = {}, reasons = [] } = batch.review?.(results) ?? {}
  const verdicts = results.map(({ verdict }) => verdict)
  const message = `ran ${results.length} of ${count} runs${signal.aborted ? '' : ' before the time limit (--budget)'}`
  const missing: Reason[] =
    results.length < count && results.every((one) => one.run)
      ? [{ code: signal.aborted ? 'interrupted' : 'not-run', message }]
      : []
  const summary = concludeRuns(verdicts, run.expect, [...reasons, ...missing])
  await junit?.write(results.map((result) => recordRun(result, run, summary)))
  const worst = outcomes.flatMap((one) =>
    results.filter(({ verdict }) => verdict.outcome === one),
  )[0]
  const repeated = count > 1 && !batch.isExact ? withInterval(share) : undefined
  if (worst && !worst.report) warn(describeResult(worst))
  for (const reason of [...reasons, ...missing]) warn(reason.message)
  if (args.json) printJson({ folder: worst?.folder, results: verdicts, repeated, ...json })
  else if (worst?.report) {
    const unjudged = share.unjudged > 0 ? `; ${share.unjudged} more have no verdict` : ''
    const more = [...(repeated ? [describeShare(repeated) + unjudged] : []), ...lines]
    console.log([worst.report.text, ...(more.length > 0 ? ['', ...more] : [])].join('\n'))
    if (summary.expected !== undefined) console.log(summary.expected)
  }
  return summary
}

/** One run at a time is shown live. Of several, only the outcomes are. */
const execute = async (batch: Batch, budgetMs = Number.POSITIVE_INFINITY) => {
  const { run, jobs, count, progress, signal } = batch
  const { executor, queue } = batch.execution
  const isLive = queue === undefined && (count === 1 || executor.concurrency(run.cluster) === 1)
  const live: Pick<Executor, 'run' | 'backlog'> = {
    backlog: () => 1,
    run: (job, signal) => {
      progress.printLine(`seed ${job.spec.seed}`)
      return executor.run(job, signal, { progress })
    },
  }
  const end = monotonicMs() + budgetMs
  queue?.withdrawAfter(budgetMs)
  const ended: { readonly seed: number; readonly result: RunResult }[] = []
  const share = await measureReproduction({
    executor: isLive ? live : executor,
    jobs,
    // A run that cannot even start would fail again.
    isEnough: () => monotonicMs() >= end || ended.some(({ result }) => result.run === undefined),
    onResult: (result, { spec: { seed } }) => {
      ended.push({ seed, result })
      if (count > 1)
        progress.printLine(
          `run ${ended.length} of ${count}, seed ${seed}: ${result.verdict.outcome}`,
        )
    },
    signal,
  })
  return { share, results: ended.sort((a, b) => a.seed - b.seed).map(({ result }) => result) }
}

/** With `--expect`, one run that shows the violation makes all of them pass. */
const recordRun = (result: RunResult, first: RunRecord, summary: Summary) => {
  const run = result.run ?? first
  const faults = run.faults.join(',') || 'none'
  const one = {
    name: `${run.system} ${run.workload} ${faults} seed ${run.seed}`,
    place: 'test',
    run,
    faults,
  }
  return recordCase(one, result, undefined, summary.outcome === 'valid' ? summary : undefined)
}
