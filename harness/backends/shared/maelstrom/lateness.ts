/** Measures how much later than planned this host delivers messages. */
import type { DeliveryDelay } from '../../../../checkers/shared/fault-events.ts'
import { type Clock, milliseconds } from '../../../base/clock.ts'

const TICK_NS = milliseconds(20)

const toMs = (ns: number): number => Math.round(ns / 1e5) / 10

/**
 * A message can be late in two ways: its timer fires late, or it waits in the node's pipe while schism is not
 * scheduled. The second delay is not visible on the message, so a separate periodic timer measures the stalls.
 */
export class LatenessMeter {
  private begun = 0
  private messages = 0
  private messagesNs = 0
  /**
   * The sum of stall² / 2 over all stalls of this process. Divided by the elapsed time, it is the mean wait of a
   * message: the chance of hitting a stall is proportional to its length, and the average wait is half that length.
   */
  private stalls = 0
  private maxNs = 0
  private cancel = (): void => {}

  constructor(private readonly clock: Clock) {}

  start(): void {
    this.take()
    this.tick(this.begun)
  }

  stop(): void {
    this.cancel()
  }

  addMessage(lateNs: number): void {
    this.messages++
    this.messagesNs += lateNs
    this.maxNs = Math.max(this.maxNs, lateNs)
  }

  /** Returns the mean and maximum delivery delay since the last call, and resets the meter. */
  take(): DeliveryDelay {
    const now = this.clock.now()
    const inPipes = this.stalls / Math.max(1, now - this.begun)
    const inTimers = this.messagesNs / Math.max(1, this.messages)
    const lateness = { meanMs: toMs(Math.max(inPipes, inTimers)), maxMs: toMs(this.maxNs) }
    this.begun = now
    this.messages = 0
    this.messagesNs = 0
    this.stalls = 0
    this.maxNs = 0
    return lateness
  }

  private tick(due: number): void {
    const now = this.clock.now()
    const lateNs = Math.max(0, now - due)
    this.stalls += lateNs ** 2 / 2
    this.maxNs = Math.max(this.maxNs, lateNs)
    this.cancel = this.clock.after(TICK_NS, () => this.tick(now + TICK_NS))
  }
}
