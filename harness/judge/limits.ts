/** The limits of a check: elapsed time, and the total memory of its threads. */
import { type SearchLimits, withSearchBudget } from '../../checkers/shared/limits.ts'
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

export interface RunningLimits extends SearchLimits {
  /** The steps that searches have taken. */
  countSteps(): number
  /** The limit that has stopped a checker since the last call, if any. */
  takeExceeded(): Reason | undefined
}

/** Starts the time limit now. */
export const startLimits = (limits: CheckLimits): RunningLimits => {
  const deadline = monotonicMs() + limits.timeoutMs
  let last: Reason | undefined
  let steps = 0
  return {
    spend: (more) => {
      steps += more
      return undefined
    },
    countSteps: () => steps,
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

/** Runs work that calls checkers, and may end it by an exception. */
export type Confine = <T>(work: () => T) => T

/** Runs one piece of the work that follows a verdict, such as a note, with a budget of its own. */
export type FollowUp = <T>(work: (limits: SearchLimits) => T) => T

/** Any follow-up may take this many steps, about 50 ms. */
const MIN_STEPS = 100_000
/** This is enough for a search that hardly backtracks. */
const STEPS_PER_EVENT = 8

/** The budget of a follow-up, in steps of searches. It grows with what the verdict has cost. */
export const findFollowUpSteps = (verdictSteps: number, events: number): number =>
  MIN_STEPS + 2 * verdictSteps + STEPS_PER_EVENT * events

export const createFollowUp =
  (limits: SearchLimits, steps: number, confine: Confine = (work) => work()): FollowUp =>
  (work) =>
    confine(() => work(withSearchBudget(limits, steps)))
