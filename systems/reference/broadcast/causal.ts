/**
 * Causal order: a message is delivered after every message that its sender had delivered or broadcast before it.
 *
 * Each message carries a vector clock that counts those messages per sender. A receiver holds the message back until it is
 * the next one from its sender and all other messages in the clock have been delivered.
 *
 * Example: a broadcasts m1 with {a: 1}. b delivers m1 and replies with m2, stamped {a: 1, b: 1}. If m2 reaches c first, c
 * holds it back until it has delivered m1.
 *
 * Cost: no extra messages; each stamp has up to one counter per sender incarnation. Source: Birman, Schiper and
 * Stephenson, "Lightweight Causal and Atomic Group Multicast", 1991, section 5.1.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import type { Item } from './item.ts'
import {
  clockOf,
  countIn,
  type Deliver,
  HoldBackQueue,
  isNext,
  type Order,
  type Stamped,
  type VectorClock,
} from './order.ts'

export interface CausalOptions {
  readonly incarnation: string
  readonly bug: Bug | 'none'
  readonly deliver: Deliver
}

export class CausalOrder implements Order {
  /** Messages delivered per sender. This node's own entry counts the messages that it has broadcast. */
  private clock: VectorClock = {}
  /** This node's last broadcast, and the messages that it has delivered since. */
  private recent: Json[] = []
  private readonly queue: HoldBackQueue
  constructor(private readonly options: CausalOptions) {
    this.queue = new HoldBackQueue(
      (item) => isNext(item, this.clock, options.bug),
      (item) => {
        const theirs = clockOf(item)
        const sender = item.incarnation
        // With VC1 the clocks are compared correctly but merged wrongly. DY5 of the quorum store is the opposite mistake.
        const counted = options.bug === 'VC1' ? theirs : { [sender]: countIn(theirs, sender) }
        this.clock = { ...this.clock, ...counted }
        this.deliver(item)
      },
    )
  }

  stamp(message: Json): Stamped {
    const { incarnation } = this.options
    this.clock = { ...this.clock, [incarnation]: countIn(this.clock, incarnation) + 1 }
    const after = this.recent
    this.recent = [message]
    return { stamp: this.clock as Json, after }
  }

  take(item: Item): void {
    const { incarnation } = this.options
    if (item.incarnation !== incarnation) {
      this.queue.add(item)
      return
    }
    // Own messages are delivered at once. After a restart, this restores the count of what was broadcast.
    const sent = Math.max(countIn(this.clock, incarnation), countIn(clockOf(item), incarnation))
    this.clock = { ...this.clock, [incarnation]: sent }
    this.deliver(item)
  }

  private deliver(item: Item): void {
    if (!this.recent.includes(item.message)) this.recent.push(item.message)
    this.options.deliver(item)
  }
}
