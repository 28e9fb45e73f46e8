/** Ends a run that has lost contact with its cluster, with that as the only reason: all other errors follow from it. */
import { type Clock, milliseconds, sleep } from '../clock.ts'
import type { Contact, Outage } from '../cluster/cluster.ts'

/** How long the run may take to stop by itself after the loss, ms. Requests to an engine that hangs never end. */
const STOP_MS = 3000

export class ContactWatch {
  private readonly loss = new AbortController()
  private readonly ended = new AbortController()
  private contact: Contact | undefined
  readonly lost: AbortSignal = this.loss.signal

  constructor(
    private readonly clock: Clock,
    private readonly onOutage: (outage: Outage) => void,
  ) {}

  begin(contact: Contact | undefined): void {
    if (contact === undefined) return
    this.contact = contact
    const { signal } = this.ended
    signal.addEventListener('abort', contact.watch(this.onOutage))
    contact.lost.addEventListener('abort', () => this.loss.abort(contact.lost.reason), { signal })
    if (contact.lost.aborted) this.loss.abort(contact.lost.reason)
  }

  /** Runs work on the cluster, which may begin the watch. @throws the loss if contact is lost by its end, or else its error */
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

  /** The cluster may go on to serve another run. */
  end(): void {
    this.ended.abort()
  }
}
