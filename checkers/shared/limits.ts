/** Ends a check with the verdict `unknown` when it exceeds its limits, or when it cannot read the history. */

import type { Limits, Verdict } from '../core/checker.ts'
import { pickMistake } from '../core/mistakes.ts'
import { UnexpectedAnswerError, UnsupportedOperationError } from '../core/model.ts'

/** Thrown when a check exceeds its limits; the message says which. */
export class LimitExceededError extends Error {
  override readonly name = 'LimitExceededError'
}

/** @throws LimitExceededError */
export const checkLimits = (limits: Limits, bytes: number): void => {
  const reason = limits.exceeded(bytes)
  if (reason !== undefined) throw new LimitExceededError(reason)
}

/**
 * Limits that also count the steps of searches, which are the only work that can take exponential time. A step is one
 * configuration. Unlike time, steps are the same on a busy host.
 */
export interface SearchLimits extends Limits {
  /** Counts steps. Returns the reason if searches must stop. */
  readonly spend?: (steps: number) => string | undefined
}

/** @throws LimitExceededError */
export const spendSteps = (limits: SearchLimits, steps: number): void => {
  const reason = limits.spend?.(steps)
  if (reason !== undefined) throw new LimitExceededError(reason)
}

/** Adds a budget of steps for all searches together. It does not stop any other work. */
export const withSearchBudget = (limits: SearchLimits, budget: number): SearchLimits => {
  let left = budget
  const spend = (steps: number): string | undefined => {
    left -= steps
    return limits.spend?.(steps) ?? (left < 0 ? 'the search has used its budget' : undefined)
  }
  return { ...limits, spend }
}

/** Runs `work`; if it exceeds the limits, returns the result of `otherwise` instead. */
export const withLimitFallback = <T>(work: () => T, otherwise: () => T): T => {
  try {
    return work()
  } catch (error) {
    if (error instanceof LimitExceededError) return otherwise()
    throw error
  }
}

/**
 * Runs a search for violations. If it exceeds the limits after finding one, the error is swallowed so that the
 * violation is still reported.
 * @throws LimitExceededError
 */
export const searchKeepingViolations = (search: () => void, isViolated: () => boolean): void => {
  try {
    search()
  } catch (error) {
    if (!(error instanceof LimitExceededError && isViolated())) throw error
  }
}

/** The limits are checked once per this many steps, which take well under 10 ms. */
const STEPS_PER_POLL = 1 << 14

/** Tracks a check's memory use and polls the limits periodically. */
export class ResourceMeter {
  private steps = 0

  constructor(
    private readonly limits: Limits,
    /** The bytes allocated by the check's own tables. */
    public bytes = 0,
  ) {}

  /** Accounts for allocated bytes (negative for freed ones) and checks the limits. @throws LimitExceededError */
  hold(bytes: number): void {
    this.bytes += bytes
    this.poll()
  }

  /** Call once per iteration of a loop whose body takes about 100 ns. @throws LimitExceededError */
  step(): void {
    if (++this.steps % STEPS_PER_POLL === 0) this.poll()
  }

  /** Call between phases, and in loops with slow iterations. @throws LimitExceededError */
  poll(): void {
    checkLimits(this.limits, this.bytes)
  }
}

/**
 * Runs a check, and turns LimitExceededError and UnsupportedOperationError into an unknown verdict.
 * @param reader the model or checker to name if an operation cannot be read
 */
export const runWithinLimits = (reader: string, check: () => Verdict): Verdict => {
  try {
    return check()
  } catch (error) {
    if (error instanceof LimitExceededError) return { valid: 'unknown', reason: error.message }
    if (error instanceof UnexpectedAnswerError)
      return {
        valid: 'unknown',
        code: 'unexpected-answer',
        reason: `${reader}: ${error.message}`,
        ...pickMistake(error),
      }
    if (error instanceof UnsupportedOperationError)
      return { valid: 'unknown', reason: `${reader} cannot read this history: ${error.message}`, ...pickMistake(error) }
    throw error
  }
}
