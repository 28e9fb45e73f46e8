/**
 * One channel of a node: a log of items, a dissemination layer below and an order layer above. An item is written to
 * disk first, and only then delivered, forwarded and acknowledged. After a restart the log is read from its beginning,
 * and the order layer delivers the same messages again.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import type { GroupCommitDisk } from './disk.ts'
import type { Dissemination } from './dissemination.ts'
import { type BroadcastItem, getItemId } from './item.ts'
import type { OrderLayer } from './order.ts'
import type { StabilityTracker } from './stability.ts'

export interface ChannelOptions {
  readonly name: string
  readonly self: string
  readonly bug: Bug | 'none'
  readonly incarnation: string
  readonly disk: GroupCommitDisk
  readonly stability: StabilityTracker
  readonly order: (channel: Channel) => OrderLayer
  readonly dissemination: (channel: Channel) => Dissemination
}

/** A log entry: an item, or the beginning of a node's incarnation. */
type Entry = { readonly item: BroadcastItem } | { readonly incarnation: string }

export class Channel {
  /** Messages that clients can read. */
  readonly delivered: Json[] = []
  readonly items: BroadcastItem[] = []
  readonly incarnations = new Set<string>()
  readonly dissemination: Dissemination
  private readonly order: OrderLayer
  private readonly known = new Set<string>()
  /** The IDs of delivered items and of processed control messages. */
  private readonly finished = new Set<string>()
  /** The number of items that this incarnation has broadcast. */
  private sent = 0
  private isReadingLog = true
  private readonly has = (bug: Bug): boolean => this.options.bug === bug

  constructor(private readonly options: ChannelOptions) {
    this.order = options.order(this)
    this.dissemination = options.dissemination(this)
  }

  readLog(): void {
    const { disk, incarnation, name } = this.options
    // Copy the log. Items that arrive during the replay go through `receive`, and must not be processed twice.
    const entries = [...disk.storage.entries(`log/${name}`)] as readonly Entry[]
    const items = entries.flatMap((entry) => ('item' in entry ? [entry.item] : []))
    for (const item of items) this.known.add(getItemId(item))
    if (this.has('GO2')) for (const one of disk.storage.entries(`seen/${name}`)) this.known.add(one as string)
    const own = items.filter((item) => item.incarnation === incarnation)
    this.sent = Math.max(0, ...own.map(({ number }) => number))
    disk.sync(() => {
      for (const entry of entries)
        if ('item' in entry) this.take(entry.item)
        else this.noteIncarnation(entry.incarnation)
      this.dissemination.resume(items)
      this.isReadingLog = false
    })
  }

  /** Called once the node has joined the cluster. */
  start(): void {
    this.order.start?.()
  }

  /**
   * Broadcasts a client's message. Calls back when it is durable here (`safe`) or a majority has delivered it
   * (`stable`).
   */
  broadcast(message: Json, until: 'safe' | 'stable', then: (after?: readonly Json[]) => void): void {
    const { stamp, after } = this.order.stamp(message)
    const item = this.nextItem(stamp, message)
    if (until === 'stable') this.options.stability.whenStable(this.options.name, item, () => then(after))
    this.send(item, until === 'safe' ? then : () => {})
  }

  /** Broadcasts a control message to the order layers of the other nodes. */
  broadcastControl(control: Json): void {
    this.send(this.nextItem(control, null), () => {})
  }

  /** Logs an incoming item, and calls back when it is durable. */
  receive(item: BroadcastItem, from: string, then: () => void): void {
    const isNew = !this.known.has(getItemId(item))
    if (!isNew && !this.has('GO5')) {
      this.options.disk.sync(then)
      return
    }
    this.known.add(getItemId(item))
    this.log(item, () => {
      this.take(item)
      if (isNew) this.dissemination.forward(item, from)
      then()
    })
  }

  /** Logs a node's new incarnation, and calls back when the entry is durable. */
  receiveIncarnation(incarnation: string, then: () => void): void {
    const { disk, name } = this.options
    if (this.incarnations.has(incarnation)) {
      disk.sync(then)
      return
    }
    this.noteIncarnation(incarnation)
    disk.append(`log/${name}`, { incarnation }, then)
  }

  isFinished(name: string): boolean {
    return this.finished.has(name)
  }

  deliver(item: BroadcastItem): void {
    this.delivered.push(item.message)
    this.finish(item)
  }

  /** Marks an item as processed, and tells its sender. */
  finish(item: BroadcastItem): void {
    this.finished.add(getItemId(item))
    // Send no delivery notices during log replay. A sender that is still waiting for one will ask again.
    if (!this.isReadingLog) this.options.stability.noteDelivered(this.options.name, item)
  }

  private nextItem(stamp: Json, message: Json): BroadcastItem {
    const { incarnation } = this.options
    const item: BroadcastItem = { incarnation, number: ++this.sent, stamp, message }
    this.known.add(getItemId(item))
    return item
  }

  private send(item: BroadcastItem, then: () => void): void {
    this.log(item, () => {
      this.take(item)
      this.dissemination.forward(item, this.options.self)
      then()
    })
  }

  private log(item: BroadcastItem, then: () => void): void {
    const { disk, name } = this.options
    const append = (): void => disk.append(`log/${name}`, { item }, then)
    if (this.has('GO2')) disk.append(`seen/${name}`, getItemId(item), append)
    else append()
  }

  private take(item: BroadcastItem): void {
    this.items.push(item)
    this.order.take(item)
  }

  private noteIncarnation(incarnation: string): void {
    this.incarnations.add(incarnation)
    this.order.onIncarnation?.(incarnation)
    this.dissemination.onIncarnation?.(incarnation)
  }
}
