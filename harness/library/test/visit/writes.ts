/**
 * Sends the writes of one call of a step one at a time. Only each of them is atomic, so a reference can hold the step
 * before one, and let other calls act in between.
 */
import { isRefusal } from '../statuses.ts'

export class StepWrites {
  /** The writes before the latest one that were acknowledged. */
  earlier = 0
  /** Whether one of those before the latest has an unknown outcome. */
  hasUnknown = false
  private latest: Promise<number | undefined> | undefined
  private limit = Infinity
  private held = Promise.withResolvers<undefined>()
  private released = Promise.withResolvers<void>()

  /** Lets the step go on. Resolves if it wants to write again after `limit` acknowledged writes. */
  allow(limit: number): Promise<undefined> {
    this.limit = limit
    this.held = Promise.withResolvers()
    this.released.resolve()
    this.released = Promise.withResolvers()
    return this.held.promise
  }

  /** Resolves when a write may be sent. @param status that of its answer; undefined without one */
  async awaitTurn(status: Promise<number | undefined>): Promise<void> {
    const previous = this.latest
    this.latest = status
    if (previous === undefined) return
    const last = (await previous) ?? 500
    if (last < 400) this.earlier++
    else this.hasUnknown ||= !isRefusal(last)
    while (this.earlier >= this.limit) {
      this.held.resolve(undefined)
      await this.released.promise
    }
  }
}
