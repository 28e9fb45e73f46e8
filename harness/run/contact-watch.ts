/**
 * Ends a run that has lost contact with its cluster. Only the lost contact is reported, because the other errors follow
 * from it.
 */

import type { ConnectionMonitor, Outage } from '../backends/cluster.ts'
import { type Clock, milliseconds, sleep } from '../base/clock.ts'

/** How long the run gets to stop by itself after losing contact, ms. Requests to a hung Docker engine never return. */
const STOP_MS = 3000

export class ConnectionLossGuard {
  private readonly loss = new AbortController()
  private readonly ended = new AbortController()
  private contact: ConnectionMonitor | undefined
  readonly lost: AbortSignal = this.loss.signal

  constructor(
    private readonly clock: Clock,
    private readonly onOutage: (outage: Outage) => void,
  ) {}

  begin(contact: ConnectionMonitor | undefined): void {
    if (contact === undefined) return
    this.contact = contact
    const { signal } = this.ended
    signal.addEventListener('abort', contact.watch(this.onOutage))
    contact.lost.addEventListener('abort', () => this.loss.abort(contact.lost.reason), { signal })
    if (contact.lost.aborted) this.loss.abort(contact.lost.reason)
  }

  /**
   * Runs `work`, which may call `begin`.
   * @throws the loss of contact if there was one, otherwise the error of `work`
   */
  async guard(work: () => Promise<unknown>): Promise<void> {
    this.lost.throwIfAborted()
    const done = new AbortController()
    const overdue = new Promise((resolve) => {
      const wait = () => resolve(sleep(this.clock, milliseconds(STOP_MS), done.signal))
      this.lost.addEventListener('abort', wait, { signal: done.signal })
    })
    const [result] = await Promise.allSettled([Promise.race([work(), overdue])])
    done.abort()
    await this.contact?.confirm()
    this.lost.throwIfAborted()
    if (result.status === 'rejected') throw result.reason
  }

  /** Stops watching, because the cluster may be reused for another run. */
  end(): void {
    this.ended.abort()
  }
}
