/** `schism check --follow`: checks a history while it grows. */
import { existsSync, statSync } from 'node:fs'
import { hasReason, listErrorReasons, type Reason } from '../../results/contracts/outcome.ts'
import { monotonicMs } from '../base/clock.ts'
import { UsageError } from '../base/errors.ts'
import { follow } from '../judge/growing/follow.ts'
import type { JudgeInput, ReportMode } from '../judge/input.ts'
import type { CheckLimits } from '../judge/limits.ts'
import { JudgePool, withReport } from '../judge/pool.ts'
import { withReasons } from '../judge/record.ts'
import type { JudgeResult } from '../judge/worker.ts'
import { Progress } from '../run/progress.ts'

export interface FollowOptions {
  readonly limits: CheckLimits
  readonly output: 'json' | 'report' | 'headline'
  /** How long to follow, ms; absent: until the history ends. */
  readonly budgetMs: number | undefined
  readonly signal: AbortSignal
}

/** The time limit of the last check after Ctrl-C, ms. */
const LAST_CHECK_MS = 5000

/** Minimum time between two progress lines, ms. */
const PROGRESS_MS = 10_000

/** @returns the first definite violation, the verdict of the complete history, or the partial result at Ctrl-C */
export const followHistory = async (inputs: readonly JudgeInput[], options: FollowOptions): Promise<JudgeResult> => {
  const input = chooseInput(inputs)
  const { limits, output, budgetMs } = options
  const reportMode: ReportMode = output === 'json' ? 'verdict' : 'report'
  const progress = new Progress(output === 'report' ? 'loud' : 'quiet')
  const budget = budgetMs === undefined ? [] : [AbortSignal.timeout(budgetMs)]
  const signal = AbortSignal.any([options.signal, ...budget])
  let known: JudgeResult | undefined
  let printedAt = Number.NEGATIVE_INFINITY
  const onCheck = (judged: JudgeResult): void => {
    known = judged
    if (judged.hasEnded || monotonicMs() < printedAt + PROGRESS_MS) return
    printedAt = monotonicMs()
    progress.printLine(judged.verdict.reasons[0]!.message)
  }
  const result = await follow({ input, limits, reportMode, signal, onCheck })
  if (typeof result !== 'string') return result
  using pool = new JudgePool(limits, reportMode, 1)
  // Do not store the verdict: the run writes its own, which also includes infrastructure failures.
  const checkWhole = () => pool.judge({ ...input, isReadOnly: true })
  if (result === 'ended') return await checkWhole()
  const last = await pool.judge({ ...input, isGrowing: true }, Math.min(limits.timeoutMs, LAST_CHECK_MS))
  if (last.hasEnded) return await checkWhole()
  if (last.verdict.valid === false || listErrorReasons(last.verdict).length > 0) return last
  const best = hasReason(last.verdict, 'out-of-time') ? (known ?? last) : last
  return await sayWhatIsKnown(best, options.signal.aborted ? 'interrupted' : 'not-run')
}

const sayWhatIsKnown = async (known: JudgeResult, code: Reason['code']): Promise<JudgeResult> => {
  const budget = code === 'not-run' ? 'the time limit (--budget) is over; ' : ''
  const message = budget + known.verdict.reasons[0]!.message
  const verdict = withReasons({ ...known.verdict, reasons: [] }, [{ code, message }])
  const { report } = await withReport({ verdict })
  const text = [
    `${verdict.outcome.toUpperCase()}  ${verdict.input}: ${message}`,
    'Some violations show only at the end. If the history is whole, check it without --follow.',
  ].join('\n\n')
  return { verdict, report: { ...report, text } }
}

/** Returns the single history to follow. @throws UsageError if there are several, or if it cannot be followed */
const chooseInput = (inputs: readonly JudgeInput[]): JudgeInput => {
  const input = inputs[0]!
  const { path, sortByTime } = input
  if (inputs.length > 1) throw new UsageError(`--follow: found ${inputs.length} histories: expected one`)
  if (sortByTime)
    throw new UsageError('--follow: cannot be combined with --sort-by-time, because a later line may come first')
  const stats = existsSync(path) ? statSync(path) : undefined
  if (path === '-' || (stats !== undefined && !stats.isFile() && !stats.isDirectory()))
    throw new UsageError(`--follow: ${path} can be read only once: expected a file or a run`)
  return input
}
