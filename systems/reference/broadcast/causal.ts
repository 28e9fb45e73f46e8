/**
 * Causal order: a message is delivered after every message that its sender had delivered or broadcast before it.
 *
 * Each message carries a vector clock that counts those messages per sender. A receiver holds the message back until it
 * is the next one from its sender and all other messages in the clock have been delivered.
 *
 * Example: a broadcasts m1 with {a: 1}. b delivers m1 and replies with m2, stamped {a: 1, b: 1}. If m2 reaches c first,
 * c holds it back until it has delivered m1.
 *
 * Cost: no extra messages; each stamp has up to one counter per sender incarnation. Source: Birman, Schiper and
 * Stephenson, "Lightweight Causal and Atomic Group Multicast", 1991, section 5.1.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import type { BroadcastItem } from './item.ts'
import {
  type DeliverCallback,
  getClockEntry,
  getVectorClock,
  HoldBackQueue,
  isDeliverable,
  type OrderLayer,
  type OrderMetadata,
  type VectorClock,
} from './order.ts'

export interface CausalOptions {
  readonly incarnation: string
  readonly bug: Bug | 'none'
  readonly deliver: DeliverCallback
}

export class CausalOrder implements OrderLayer {
  /** Messages delivered per sender. This node's own entry counts the messages that it has broadcast. */
  private clock: VectorClock = {}
  /** This node's last broadcast, and the messages delivered since. The next broadcast causally depends on them. */
  private recent: Json[] = []
  private readonly queue: HoldBackQueue
  constructor(private readonly options: CausalOptions) {
    this.queue = new HoldBackQueue(
      (item) => isDeliverable(item, this.clock, options.bug),
      (item) => {
        const theirs = getVectorClock(item)
        const sender = item.incarnation
        // Seeded bug VC1 merges the sender's whole clock. The correct build takes only the sender's own entry.
        const counted = options.bug === 'VC1' ? theirs : { [sender]: getClockEntry(theirs, sender) }
        this.clock = { ...this.clock, ...counted }
        this.deliver(item)
      },
    )
  }

  stamp(message: Json): OrderMetadata {
    const { incarnation } = this.options
    this.clock = { ...this.clock, [incarnation]: getClockEntry(this.clock, incarnation) + 1 }
    const after = this.recent
    this.recent = [message]
    return { stamp: this.clock as Json, after }
  }

  take(item: BroadcastItem): void {
    const { incarnation } = this.options
    if (item.incarnation !== incarnation) {
      this.queue.add(item)
      return
    }
    // A node delivers its own messages at once. During log replay, this also restores its own entry in the clock.
    const sent = Math.max(getClockEntry(this.clock, incarnation), getClockEntry(getVectorClock(item), incarnation))
    this.clock = { ...this.clock, [incarnation]: sent }
    this.deliver(item)
  }

  private deliver(item: BroadcastItem): void {
    if (!this.recent.includes(item.message)) this.recent.push(item.message)
    this.options.deliver(item)
  }
}
