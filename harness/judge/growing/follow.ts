/**
 * Checks a history again and again while it grows: for `--stop-on-violation` and for `schism check --follow`. Each
 * check reads the file on a worker thread, so the thread of the clients only looks at the size of a file.
 */
import { once } from 'node:events'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { errorsOf, hasReason } from '../../../results/outcome.ts'
import { files } from '../../../results/store.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../clock.ts'
import { findRun, type JudgeInput, type ReportMode } from '../input.ts'
import type { CheckLimits } from '../limits.ts'
import { JudgePool } from '../pool.ts'
import type { Judged } from '../worker.ts'

/** The share of the time in which a check runs. A pause after each check makes up the rest. */
const SHARE = 1 / 5

/** How often the size of the file is read, ms. */
const POLL_MS = 250

/** The least time limit of one check, ms. It grows with the run, so that one hard search does not hold a core for long. */
const FIRST_LIMIT_MS = 2000

/** After its end mark, a run may still record that a node has crashed; ms. */
const AFTER_END_MS = 2000

export interface Following {
  readonly input: JudgeInput
  readonly limits: CheckLimits
  readonly reportMode: ReportMode
  readonly signal: AbortSignal
  /** Called after each check that found nothing. */
  readonly onCheck?: (judged: Judged) => void
}

/**
 * @returns a settled violation or the reason why the file cannot be read; `ended` if the history is whole
 * @throws UsageError for invalid options; an Error on a bug in a checker
 */
export const follow = async (following: Following): Promise<Judged | 'ended' | 'aborted'> => {
  const pool = new JudgePool(following.limits, following.reportMode, 1)
  const { signal } = following
  // A check that is under way is not waited for.
  const aborted = once(signal, 'abort').then(() => 'aborted' as const)
  try {
    return await Promise.race([checkRepeatedly(following, pool), aborted])
  } finally {
    pool.close()
  }
}

const checkRepeatedly = async ({ input, limits, signal, onCheck }: Following, pool: JudgePool) => {
  const folder = (await findRun(input.path))?.folder
  const file = folder === undefined ? input.path : join(folder, files.history)
  const begun = monotonicMs()
  let last = { size: -1, at: begun, pauseMs: 0, hasEnded: false }
  while (!signal.aborted) {
    // A run that has failed has a verdict, but no end mark.
    if (folder !== undefined && existsSync(join(folder, files.verdict))) return 'ended'
    const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0
    const now = monotonicMs()
    if (size === last.size && last.hasEnded && now >= last.at + AFTER_END_MS) return 'ended'
    if (size !== last.size && now >= last.at + last.pauseMs) {
      const timeoutMs = Math.min(limits.timeoutMs, Math.max(FIRST_LIMIT_MS, (now - begun) * SHARE))
      const judged = await pool.judge({ ...input, isGrowing: true }, Math.ceil(timeoutMs))
      const { verdict, hasEnded = false } = judged
      if (verdict.valid === false || errorsOf(verdict).length > 0) return judged
      onCheck?.(judged)
      const at = monotonicMs()
      // With a longer limit, the same events may be decided.
      const isLate = hasReason(verdict, 'out-of-time') && timeoutMs < limits.timeoutMs
      last = { size: isLate ? -1 : size, at, pauseMs: (at - now) * (1 / SHARE - 1), hasEnded }
    }
    await sleep(realClock(), milliseconds(POLL_MS), signal)
  }
  return 'aborted'
}
