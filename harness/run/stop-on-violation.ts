/**
 * `--stop-on-violation`: checks a run while it is in progress, and ends its main phase at the first definite violation.
 * The run then finishes normally, with final reads, so that the ordinary check sees a complete history.
 */
import { hasReason } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { messageOf } from '../base/errors.ts'
import { follow } from '../judge/growing/follow.ts'
import type { JudgeInput } from '../judge/input.ts'
import type { CheckLimits } from '../judge/limits.ts'
import { withReasons } from '../judge/record.ts'
import type { RunProgress } from './progress.ts'

export interface StopContext {
  readonly input: JudgeInput
  readonly limits: CheckLimits
  readonly progress: RunProgress
  readonly stop: (anomaly: string) => void
}

/**
 * Starts checking the growing history. Returns a function that stops the checks and resolves with the violation found,
 * if any. It never rejects.
 */
export const watchForViolation = (context: StopContext): (() => Promise<VerdictRecord | undefined>) => {
  const ended = new AbortController()
  const found = findViolation(context, ended.signal).catch((error: unknown) => {
    context.progress.printLine(`the run is no longer checked as it goes: ${messageOf(error)}`)
    return undefined
  })
  return () => {
    ended.abort()
    return found
  }
}

const findViolation = async ({ input, limits, progress, stop }: StopContext, signal: AbortSignal) => {
  const result = await follow({ input, limits, reportMode: 'verdict', signal })
  if (typeof result === 'string') return undefined
  const { anomalies, reasons } = result.verdict
  if (anomalies[0] === undefined) throw new Error(reasons[0]?.message)
  progress.printLine(`violation: ${anomalies[0].summary}`)
  stop(anomalies[0].type)
  return result.verdict
}

/**
 * Returns the early verdict if checking the full history ran out of time or memory before it found the violation again.
 */
export const fallBackToEarlyVerdict = (whole: VerdictRecord, early: VerdictRecord): VerdictRecord | undefined => {
  const wasLimited = hasReason(whole, 'out-of-time') || hasReason(whole, 'out-of-memory')
  return whole.valid !== false && wasLimited ? withReasons(early, whole.reasons) : undefined
}
