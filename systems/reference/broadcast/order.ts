/**
 * The layer that decides in which order messages are delivered to clients (Hadzilacos and Toueg 1994, section 4). It
 * gets the items of the layer below in any order, and stamps those of its own node. It keeps nothing on disk: after a
 * restart it gets the same items in the same order, and so delivers them as before.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import { type Item, nodeOf } from './item.ts'

export interface Order {
  /** Stamps the next message of this node. */
  stamp(message: Json): Stamped
  /** Takes an item, and delivers what has become deliverable. */
  take(item: Item): void
  /** All items on disk have been taken, and the node may broadcast. */
  start?(): void
  /** A node has begun a new incarnation. */
  onIncarnation?(incarnation: string): void
}

export interface Stamped {
  readonly stamp: Json
  /** For the causal-order checker: this node's previous broadcast and the messages that it has delivered since. */
  readonly after?: readonly Json[]
}

export type Deliver = (item: Item) => void

/** Delivers every message when it arrives. */
export class NoOrder implements Order {
  readonly take: Deliver

  constructor(deliver: Deliver) {
    this.take = deliver
  }

  stamp(): Stamped {
    return { stamp: null }
  }
}

/** A vector clock (Fidge 1988, Mattern 1989): incarnation → how many of its messages are included. */
export type VectorClock = Readonly<Record<string, number>>

export const countIn = (clock: VectorClock, incarnation: string): number => clock[incarnation] ?? 0

export const clockOf = ({ stamp }: Item): VectorClock => stamp as VectorClock

/** Holds back messages until their predecessors have been delivered. */
export class HoldBackQueue {
  private readonly items: Item[] = []

  constructor(
    private readonly isNext: (item: Item) => boolean,
    private readonly deliver: Deliver,
  ) {}

  /** Delivers the item if it is next, followed by any items that it unblocks. Otherwise queues it. */
  add(item: Item): void {
    if (!this.isNext(item)) {
      this.items.push(item)
      return
    }
    let next: Item | undefined = item
    while (next !== undefined) {
      this.deliver(next)
      const at = this.items.findIndex(this.isNext)
      next = at < 0 ? undefined : this.items.splice(at, 1)[0]
    }
  }
}

/**
 * FIFO order (Hadzilacos and Toueg 1994, section 4.1): each node's messages are delivered in the order in which it
 * broadcast them. The stamp holds the message's number in this incarnation, and the number of messages that the sender has
 * delivered from each of its earlier incarnations. For example, {a.1: 2, a.2: 1} is the first message of incarnation a.2,
 * and waits for two messages of a.1.
 */
export class FifoOrder implements Order {
  private delivered: VectorClock = {}
  private sent = 0
  private readonly queue: HoldBackQueue

  constructor(
    private readonly incarnation: string,
    deliver: Deliver,
  ) {
    this.queue = new HoldBackQueue(
      (item) => isNext(item, this.delivered),
      (item) => {
        const count = countIn(clockOf(item), item.incarnation)
        this.delivered = { ...this.delivered, [item.incarnation]: count }
        deliver(item)
      },
    )
  }

  stamp(): Stamped {
    const { incarnation } = this
    const own = Object.entries(this.delivered).filter(
      ([one]) => nodeOf(one) === nodeOf(incarnation),
    )
    return { stamp: { ...Object.fromEntries(own), [incarnation]: ++this.sent } as Json }
  }

  take(item: Item): void {
    const { incarnation } = this
    if (item.incarnation === incarnation)
      this.sent = Math.max(this.sent, countIn(clockOf(item), incarnation))
    this.queue.add(item)
  }
}

/** Whether an item is the next one of its sender, and everything else in its stamp was delivered. */
export const isNext = (item: Item, delivered: VectorClock, bug?: Bug | 'none'): boolean =>
  Object.entries(clockOf(item)).every(([incarnation, count]) => {
    const known = countIn(delivered, incarnation)
    if (incarnation !== item.incarnation) return count <= known || bug === 'GO3'
    return bug === 'GO4' ? count > known : count === known + 1
  })
