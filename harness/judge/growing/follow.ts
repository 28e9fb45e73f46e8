/**
 * Checks a history repeatedly while it grows, for `--stop-on-violation` and `schism check --follow`. Each check reads
 * the file on a worker thread; the thread that runs the clients only polls the file's size.
 */
import { once } from 'node:events'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { hasReason, listErrorReasons } from '../../../results/contracts/outcome.ts'
import { files } from '../../../results/store.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../base/clock.ts'
import { findRun, type JudgeInput, type ReportMode } from '../input.ts'
import type { CheckLimits } from '../limits.ts'
import { JudgePool } from '../pool.ts'
import type { JudgeResult } from '../worker.ts'

/** The fraction of wall time that checks may use. The pause after each check is sized to keep to this fraction. */
const CHECK_TIME_FRACTION = 1 / 5

/** How often the size of the file is read, ms. */
const POLL_MS = 250

/**
 * The minimum time limit of a check, ms. It starts low so that a hard search cannot hog a core, and grows with the run.
 */
const FIRST_LIMIT_MS = 2000

/** How long to wait after the end marker, ms. A run may still record a node's crash in that time. */
const AFTER_END_MS = 2000

export interface FollowOptions {
  readonly input: JudgeInput
  readonly limits: CheckLimits
  readonly reportMode: ReportMode
  readonly signal: AbortSignal
  /** Called after each check that found nothing. */
  readonly onCheck?: (judged: JudgeResult) => void
}

/**
 * @returns a settled violation or the reason why the file cannot be read; `ended` if the history is complete
 * @throws UsageError for invalid options; an Error on a bug in a checker
 */
export const follow = async (following: FollowOptions): Promise<JudgeResult | 'ended' | 'aborted'> => {
  using pool = new JudgePool(following.limits, following.reportMode, 1)
  const { signal } = following
  // On abort, do not wait for a running check.
  const aborted = once(signal, 'abort').then(() => 'aborted' as const)
  return await Promise.race([checkRepeatedly(following, pool), aborted])
}

const checkRepeatedly = async ({ input, limits, signal, onCheck }: FollowOptions, pool: JudgePool) => {
  const folder = (await findRun(input.path))?.folder
  const file = folder === undefined ? input.path : join(folder, files.history)
  const begun = monotonicMs()
  let last = { size: -1, at: begun, pauseMs: 0, hasEnded: false }
  while (!signal.aborted) {
    // A run that failed never writes the history's end marker, so its verdict file also counts as the end.
    if (folder !== undefined && existsSync(join(folder, files.verdict))) return 'ended'
    const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0
    const now = monotonicMs()
    if (size === last.size && last.hasEnded && now >= last.at + AFTER_END_MS) return 'ended'
    if (size !== last.size && now >= last.at + last.pauseMs) {
      const timeoutMs = Math.min(limits.timeoutMs, Math.max(FIRST_LIMIT_MS, (now - begun) * CHECK_TIME_FRACTION))
      const judged = await pool.judge({ ...input, isGrowing: true }, Math.ceil(timeoutMs))
      const { verdict, hasEnded = false } = judged
      if (verdict.valid === false || listErrorReasons(verdict).length > 0) return judged
      onCheck?.(judged)
      const at = monotonicMs()
      // After a timeout, retry even if the file has not grown: a longer limit may be enough.
      const isLate = hasReason(verdict, 'out-of-time') && timeoutMs < limits.timeoutMs
      last = {
        size: isLate ? -1 : size,
        at,
        pauseMs: (at - now) * (1 / CHECK_TIME_FRACTION - 1),
        hasEnded,
      }
    }
    await sleep(realClock(), milliseconds(POLL_MS), signal)
  }
  return 'aborted'
}
