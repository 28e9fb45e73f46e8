/**
 * The order layer decides in which order messages are delivered to clients (Hadzilacos and Toueg 1994, section 4). It
 * receives items from the dissemination layer in any order, and adds ordering metadata (a stamp) to this node's
 * messages. It keeps nothing on disk: after a restart, log replay gives it the same items in the same order, so it
 * delivers as before.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import { type BroadcastItem, getIncarnationNode } from './item.ts'

export interface OrderLayer {
  /** Returns the ordering metadata, such as a vector clock, for this node's next message. */
  stamp(message: Json): OrderMetadata
  /** Receives an item, and delivers every message that is now next in order. */
  take(item: BroadcastItem): void
  /** Called once the log has been replayed and the node may broadcast. */
  start?(): void
  /** Called when a node has lost its disk and begun a new incarnation. */
  onIncarnation?(incarnation: string): void
}

export interface OrderMetadata {
  readonly stamp: Json
  /** For the causal-order checker: this node's previous broadcast and the messages that it has delivered since. */
  readonly after?: readonly Json[]
}

export type DeliverCallback = (item: BroadcastItem) => void

/** Delivers every message when it arrives. */
export class NoOrder implements OrderLayer {
  readonly take: DeliverCallback

  constructor(deliver: DeliverCallback) {
    this.take = deliver
  }

  stamp(): OrderMetadata {
    return { stamp: null }
  }
}

/** A vector clock (Fidge 1988, Mattern 1989): incarnation → how many of its messages are included. */
export type VectorClock = Readonly<Record<string, number>>

export const getClockEntry = (clock: VectorClock, incarnation: string): number => clock[incarnation] ?? 0

export const getVectorClock = ({ stamp }: BroadcastItem): VectorClock => stamp as VectorClock

/** Holds back messages until their predecessors have been delivered. */
export class HoldBackQueue {
  private readonly items: BroadcastItem[] = []

  constructor(
    private readonly isDeliverable: (item: BroadcastItem) => boolean,
    private readonly deliver: DeliverCallback,
  ) {}

  /** Delivers the item if it is next, followed by any items that it unblocks. Otherwise queues it. */
  add(item: BroadcastItem): void {
    if (!this.isDeliverable(item)) {
      this.items.push(item)
      return
    }
    let next: BroadcastItem | undefined = item
    while (next !== undefined) {
      this.deliver(next)
      const at = this.items.findIndex(this.isDeliverable)
      next = at < 0 ? undefined : this.items.splice(at, 1)[0]
    }
  }
}

/**
 * FIFO order (Hadzilacos and Toueg 1994, section 4.1): each node's messages are delivered in the order in which it
 * broadcast them. The stamp holds the message's number in this incarnation, and the number of messages that the sender
 * has delivered from each of its earlier incarnations. For example, {a.1: 2, a.2: 1} is the first message of
 * incarnation a.2, and waits for two messages of a.1.
 */
export class FifoOrder implements OrderLayer {
  private delivered: VectorClock = {}
  private sent = 0
  private readonly queue: HoldBackQueue

  constructor(
    private readonly incarnation: string,
    deliver: DeliverCallback,
  ) {
    this.queue = new HoldBackQueue(
      (item) => isDeliverable(item, this.delivered),
      (item) => {
        const count = getClockEntry(getVectorClock(item), item.incarnation)
        this.delivered = { ...this.delivered, [item.incarnation]: count }
        deliver(item)
      },
    )
  }

  stamp(): OrderMetadata {
    const { incarnation } = this
    const own = Object.entries(this.delivered).filter(
      ([one]) => getIncarnationNode(one) === getIncarnationNode(incarnation),
    )
    return { stamp: { ...Object.fromEntries(own), [incarnation]: ++this.sent } as Json }
  }

  take(item: BroadcastItem): void {
    const { incarnation } = this
    if (item.incarnation === incarnation)
      this.sent = Math.max(this.sent, getClockEntry(getVectorClock(item), incarnation))
    this.queue.add(item)
  }
}

/**
 * Whether an item can be delivered: it is its sender's next message, and all other messages in its vector clock are
 * delivered.
 */
export const isDeliverable = (item: BroadcastItem, delivered: VectorClock, bug?: Bug | 'none'): boolean =>
  Object.entries(getVectorClock(item)).every(([incarnation, count]) => {
    const known = getClockEntry(delivered, incarnation)
    if (incarnation !== item.incarnation) return count <= known || bug === 'GO3'
    return bug === 'GO4' ? count > known : count === known + 1
  })
