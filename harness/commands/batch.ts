/** Shared by `test` and `replay`: executes a batch of runs and reports the worst one. */
import chalk from 'chalk'
import { outcomes, type Reason, VALID } from '../../results/contracts/outcome.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import {
  describeViolationRate,
  type ViolationRate,
  withConfidenceInterval,
} from '../../results/contracts/violation-share.ts'
import { describeExcuses } from '../../results/report/excuses.ts'
import { formatScreen } from '../../results/report/render/screen.ts'
import { monotonicMs } from '../base/clock.ts'
import { describeResult, type Executor, type RunResult } from '../executor/executor.ts'
import type { Job } from '../executor/job.ts'
import { measureReproduction } from '../executor/reproduction.ts'
import { type CombinedConclusion, concludeRuns } from '../judge/conclusions.ts'
import { type CommandContext, type Executors, withExecutors } from './execution.ts'

export interface Batch {
  readonly command: 'test' | 'replay'
  /** The first of the runs. */
  readonly run: RunRecord
  readonly jobs: Iterable<Job>
  readonly count: number
  /** The time budget in ms. No run starts after it is used up. Undefined means no limit. */
  readonly budgetMs: number | undefined
  /** True if the runs are deterministic copies, or different visits. A violation rate is then meaningless. */
  readonly isExact?: boolean
  /** For a batch of one run: executes further runs if needed. Their review replaces that of the run. */
  readonly followUp?: (result: RunResult, executor: Executor, context: CommandContext) => Promise<FollowUp | undefined>
  /** Examines all results, and adds output lines, JSON fields and reasons. */
  readonly review?: (results: readonly RunResult[]) => BatchReview
}

export interface BatchReview {
  readonly lines: readonly string[]
  readonly json: object
  readonly reasons: readonly Reason[]
}

interface FollowUp extends BatchReview {
  /** The run to report. */
  readonly result: RunResult
  /** Whether the batch is valid, even if that run has no verdict. */
  readonly hasPassed: boolean
}

export interface BatchResult {
  readonly summary: CombinedConclusion
  /** The result of each run, ordered by seed. */
  readonly results: readonly (RunResult & { readonly seed: number })[]
  readonly worst: RunResult | undefined
  /** The share of violations, if there are several runs that may differ. */
  readonly repeated: ViolationRate | undefined
  /** The report of the worst run, followed by a summary of all runs; absent if that run has no report. */
  readonly text: string | undefined
  /** Problems that `text` does not mention, one line each. */
  readonly problems: readonly string[]
  /** The fields that the review adds to the JSON document. */
  readonly json: object
}

/** Executes the runs and summarizes their results. @throws UsageError, StoreError before any run starts */
export const executeBatch = async (batch: Batch, context: CommandContext): Promise<BatchResult> => {
  const { command, run, count } = batch
  const { signal } = context
  const session = { title: `schism ${command} ${run.system}`, runs: [run] }
  const { results, share, followed } = await withExecutors(context, session, (execution) =>
    execute(batch, execution, context),
  )
  const { lines = [], json = {}, reasons = [] } = followed ?? batch.review?.(results) ?? {}
  const message = `ran ${results.length} of ${count} runs${signal.aborted ? '' : ' before the time limit (--budget)'}`
  const missing: Reason[] =
    results.length < count && results.every((one) => one.run)
      ? [{ code: signal.aborted ? 'interrupted' : 'not-run', message }]
      : []
  const verdicts = results.map(({ verdict }) => (followed?.hasPassed ? { ...verdict, ...VALID } : verdict))
  const summary = concludeRuns(verdicts, run.expect, [...reasons, ...missing])
  const worst = outcomes.flatMap((one) => results.filter(({ verdict }) => verdict.outcome === one))[0]
  const repeated = count > 1 && !batch.isExact ? withConfidenceInterval(share) : undefined
  const unjudged = share.unjudged > 0 ? `; ${share.unjudged} more have no verdict` : ''
  const excused =
    results.length > 1 || followed?.hasPassed
      ? describeExcuses(summary.excuses).map((text) => `excused in all runs: ${text}`)
      : []
  const more = [...(repeated ? [describeViolationRate(repeated) + unjudged] : []), ...excused, ...lines]
  const expected = summary.expected === undefined ? [] : [summary.expected]
  const screen = context.isBrief && !followed?.hasPassed ? worst?.report?.screen : undefined
  // The report of the one run would begin with VALID.
  const isUndecided = followed !== undefined && summary.outcome === 'unknown' && reasons.length > 0
  const text = isUndecided
    ? `${chalk.bold.yellow('UNKNOWN')}  ${[...more, ...expected].join('\n')}`
    : screen
      ? formatScreen(screen, [...more, ...expected])
      : worst?.report &&
        [
          // A plan that no longer applies says nothing.
          ...(followed?.hasPassed && worst.verdict.outcome !== 'valid' ? [] : [worst.report.text]),
          ...(more.length > 0 ? ['', ...more] : []),
          ...expected,
        ].join('\n')
  // The report of a violation does not mention that another run has failed.
  const failed = worst?.verdict.outcome === 'violation' && results.find(({ verdict }) => verdict.outcome === 'error')
  const problems = [
    ...(worst && !worst.report ? [describeResult(worst)] : []),
    ...(failed ? [`a run with seed ${failed.seed} failed: ${describeResult(failed)}`] : []),
    ...[...(isUndecided ? reasons.slice(1) : reasons), ...missing].map((reason) => reason.message),
  ]
  return { summary, results, worst, repeated, text, problems, json }
}

/** Shows live progress if runs execute one at a time, and only their outcomes otherwise. */
const execute = async (
  { run, jobs, count, followUp, budgetMs = Number.POSITIVE_INFINITY }: Batch,
  { executor, queue }: Executors,
  context: CommandContext,
) => {
  const { progress, printLine, signal } = context
  const isAlone = queue === undefined && (count === 1 || executor.concurrency(run.backend) === 1)
  const live: Pick<Executor, 'run' | 'backlog'> | undefined = progress && {
    backlog: () => 1,
    run: (job, signal) => {
      printLine(`seed ${job.spec.seed}`)
      return executor.run(job, signal, { progress })
    },
  }
  const end = monotonicMs() + budgetMs
  queue?.withdrawAfter(budgetMs)
  const ended: BatchResult['results'][number][] = []
  const share = await measureReproduction({
    executor: isAlone && live ? live : executor,
    jobs,
    // Stop when time is up. Also stop if a run could not even start, because the next run would fail in the same way.
    isEnough: () => monotonicMs() >= end || ended.some((result) => result.run === undefined),
    onResult: (result, { spec: { seed } }) => {
      ended.push({ ...result, seed })
      if (count > 1) printLine(`run ${ended.length} of ${count}, seed ${seed}: ${result.verdict.outcome}`)
    },
    signal,
  })
  const followed = ended.length === 1 ? await followUp?.(ended[0]!, executor, context) : undefined
  if (followed) ended[0] = { ...followed.result, seed: followed.result.run?.seed ?? run.seed }
  return { share, followed, results: ended.sort((a, b) => a.seed - b.seed) }
}
