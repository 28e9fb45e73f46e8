/**
 * Limits part of a check by counting steps instead of time, so that a history gives the same result on every machine.
 */
import type { ResourceMeter } from '../../../shared/limits.ts'

/** How many steps pass between polls of the time and memory limits. */
const POLL_STEPS = 100_000

class OutOfSteps extends Error {
  override readonly name = 'OutOfSteps'
}

export class SearchBudget {
  spent = 0
  private nextPoll: number
  private bytes = 0

  constructor(
    private readonly meter: ResourceMeter,
    private readonly steps: number,
  ) {
    this.nextPoll = Math.min(POLL_STEPS, steps)
  }

  /**
   * Counts steps of work, about ten nanoseconds each, and aborts `run` when the budget is used up.
   * @throws LimitExceededError
   */
  spend(steps: number): void {
    this.spent += steps
    if (this.spent < this.nextPoll) return
    if (this.spent >= this.steps) throw new OutOfSteps()
    this.nextPoll = Math.min(this.spent + POLL_STEPS, this.steps)
    this.meter.poll()
  }

  /** Charges memory to the meter. `run` releases it when the work ends. @throws LimitExceededError */
  hold(bytes: number): void {
    this.bytes += bytes
    this.meter.bytes += bytes
    if (bytes > 100_000) this.meter.poll()
  }

  /** The result of the work, or undefined if the steps ran out. @throws LimitExceededError */
  run<T>(work: () => T): T | undefined {
    try {
      return work()
    } catch (error) {
      if (error instanceof OutOfSteps) return undefined
      throw error
    } finally {
      this.hold(-this.bytes)
    }
  }
}
