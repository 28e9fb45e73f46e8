/** Ends a check with the verdict `unknown` when it exceeds its limits, or when it cannot read the history. */
import type { Limits, Verdict } from '../core/checker.ts'
import { NotInModel } from '../core/model.ts'

/** Thrown when a check exceeds its limits; the message says which. */
export class OutOfLimits extends Error {
  override readonly name = 'OutOfLimits'
}

/** @throws OutOfLimits */
export const checkLimits = (limits: Limits, bytes: number): void => {
  const reason = limits.exceeded(bytes)
  if (reason !== undefined) throw new OutOfLimits(reason)
}

/** The result of `work`, or of `otherwise` where the limits end it. */
export const unlessOutOfLimits = <T>(work: () => T, otherwise: () => T): T => {
  try {
    return work()
  } catch (error) {
    if (error instanceof OutOfLimits) return otherwise()
    throw error
  }
}

/**
 * Looks for violations. The limits end the check only if none is known by then: a search for more must not lose the first.
 * @throws OutOfLimits
 */
export const keepingViolations = (search: () => void, isViolated: () => boolean): void => {
  try {
    search()
  } catch (error) {
    if (!(error instanceof OutOfLimits && isViolated())) throw error
  }
}

/** Steps between two looks at the limits: well under 10 ms of the work that a step is. */
const STEPS = 1 << 14

/** Polls the limits now and then. */
export class Meter {
  private steps = 0

  constructor(
    private readonly limits: Limits,
    /** What the check's own tables hold. */
    public bytes = 0,
  ) {}

  /** Adds (or with a negative number takes away) bytes that are held. @throws OutOfLimits */
  hold(bytes: number): void {
    this.bytes += bytes
    this.poll()
  }

  /** To be called in every step of about a hundred nanoseconds. @throws OutOfLimits */
  step(): void {
    if (++this.steps % STEPS === 0) this.poll()
  }

  /** To be called between phases, and where a step is long. @throws OutOfLimits */
  poll(): void {
    checkLimits(this.limits, this.bytes)
  }
}

/** Runs a check. @param reader the model or checker that may not know an operation of the history */
export const runWithinLimits = (reader: string, judgment: () => Verdict): Verdict => {
  try {
    return judgment()
  } catch (error) {
    if (error instanceof OutOfLimits) return { valid: 'unknown', reason: error.message }
    if (error instanceof NotInModel)
      return { valid: 'unknown', reason: `${reader} cannot read this history: ${error.message}` }
    throw error
  }
}
