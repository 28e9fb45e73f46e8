/** The limits of a check: elapsed time, and the total memory of its threads. */
import type { Limits } from '../../checkers/core/checker.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import { monotonicMs } from '../base/clock.ts'

export interface CheckLimits {
  readonly timeoutMs: number
  readonly memoryBytes: number
}

export const DEFAULT_CHECK_LIMITS: CheckLimits = { timeoutMs: 60_000, memoryBytes: 2 ** 31 }

export const outOfTime = ({ timeoutMs }: CheckLimits): Reason => ({
  code: 'out-of-time',
  message: `out of time: the limit is ${timeoutMs / 1000} s`,
})

export const outOfMemory = ({ memoryBytes }: CheckLimits): Reason => ({
  code: 'out-of-memory',
  message: `out of memory: the limit is ${memoryBytes / 2 ** 20} MiB`,
})

export interface RunningLimits extends Limits {
  /** The limit that has stopped a checker since the last call, if any. */
  takeExceeded(): Reason | undefined
}

/** Starts the time limit now. */
export const startLimits = (limits: CheckLimits): RunningLimits => {
  const deadline = monotonicMs() + limits.timeoutMs
  let last: Reason | undefined
  return {
    exceeded: (bytes) => {
      const isLate = monotonicMs() > deadline
      if (!isLate && bytes <= limits.memoryBytes) return undefined
      last = isLate ? outOfTime(limits) : outOfMemory(limits)
      return last.message
    },
    takeExceeded: () => {
      const reason = last
      last = undefined
      return reason
    },
  }
}
