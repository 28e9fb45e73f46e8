/**
 * Total order: all nodes deliver the same messages in the same order.
 *
 * The first node is a fixed sequencer. It broadcasts a sequence number for each message, and nodes deliver in that
 * order; while it is down, no new message is ordered. The sequencer itself delivers a message only once its sequence
 * number is stable. After losing its disk, it collects the surviving sequence numbers from all other nodes and starts a
 * new epoch, which declares where each earlier epoch ends.
 *
 * Example: y reaches the sequencer before x, so it broadcasts (1, y) and (2, x). A node that received x first still
 * delivers y, then x.
 *
 * Cost: one extra broadcast per message. Source: Défago, Schiper and Urbán, "Total Order Broadcast and Multicast
 * Algorithms", 2004, section 4.1.
 */
import type { Json, World } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import { type BroadcastItem, getIncarnationNode, getItemId } from './item.ts'
import type { DeliverCallback, OrderLayer, OrderMetadata } from './order.ts'

/** A control message from the sequencer. */
type ControlMessage =
  /** Starts a new epoch, and lists the earlier epochs in order. */
  | { readonly kind: 'epoch'; readonly past: readonly Epoch[] }
  /** Assigns a sequence number to the message with the ID `of`. Each incarnation of the sequencer counts from 1. */
  | { readonly kind: 'sequence'; readonly sequence: number; readonly of: string }

/** An incarnation of the sequencer, and its last valid sequence number. */
type Epoch = readonly [incarnation: string, last: number]

const GO6_WAIT_MS = 300

export interface TotalOptions {
  readonly world: Pick<World, 'self' | 'nodes' | 'after' | 'assert'>
  readonly incarnation: string
  readonly bug: Bug | 'none'
  readonly deliver: DeliverCallback
  readonly broadcastControl: (control: Json) => void
  /** Calls back when a majority has processed one of this node's items. */
  readonly whenStable: (item: BroadcastItem, then: () => void) => void
  /** Marks a control message as processed. */
  readonly finish: (control: BroadcastItem) => void
}

export class TotalOrder implements OrderLayer {
  private readonly messages = new Map<string, BroadcastItem>()
  private readonly delivered = new Set<BroadcastItem>()
  /**
   * The sequencer's decisions, keyed by the sequencer's incarnation and the position in the total order that it
   * assigned.
   */
  private readonly sequences = new Map<string, BroadcastItem>()
  private epochs: readonly Epoch[] = []
  /** The index of the epoch being delivered, and the last sequence number delivered in it. */
  private currentEpoch = 0
  private lastDelivered = 0
  /** The sequencer's incarnations that are known here. */
  private readonly incarnations = new Set<string>()
  // Used by the sequencer only: the messages that have a sequence number, and the last number assigned.
  private readonly sequenced = new Set<string>()
  private lastAssigned = 0
  private hasBegunEpoch = false
  private isSequencing = false

  constructor(private readonly options: TotalOptions) {
    // A new sequencer must not act on late sequence numbers that its own epoch will declare invalid.
    this.onIncarnation(options.incarnation)
  }

  stamp(): OrderMetadata {
    return { stamp: null }
  }

  take(item: BroadcastItem): void {
    const { options } = this
    if (item.message !== null) {
      this.messages.set(getItemId(item), item)
      if (options.bug === 'GO6') options.world.after(GO6_WAIT_MS, () => this.deliverOnce(item))
      this.deliverNext()
      if (this.isSequencing) this.sequence(item)
    } else if (item.incarnation !== options.incarnation) this.receiveControl(item)
    else {
      this.noteOwnControl(getControlMessage(item))
      options.finish(item)
      options.whenStable(item, () => this.receiveControl(item))
    }
  }

  start(): void {
    const { self, nodes } = this.options.world
    if (self !== nodes[0]) return
    if (!this.hasBegunEpoch) this.beginEpoch()
    this.isSequencing = true
    for (const message of this.messages.values()) this.sequence(message)
  }

  onIncarnation(incarnation: string): void {
    if (getIncarnationNode(incarnation) === this.options.world.nodes[0]) this.incarnations.add(incarnation)
  }

  private receiveControl(item: BroadcastItem): void {
    const control = getControlMessage(item)
    if (control.kind === 'sequence') this.sequences.set(`${item.incarnation}/${control.sequence}`, item)
    else {
      if (control.past.length >= this.epochs.length)
        this.epochs = [...control.past, [item.incarnation, Number.POSITIVE_INFINITY]]
      this.options.finish(item)
    }
    this.deliverNext()
  }

  /** Delivers messages as long as the next sequence number and its message are known. */
  private deliverNext(): void {
    for (;;) {
      const epoch = this.epochs[this.currentEpoch]
      if (epoch === undefined) return
      const [incarnation, last] = epoch
      if (this.lastDelivered === last) {
        this.currentEpoch++
        this.lastDelivered = 0
        continue
      }
      if (last === Number.POSITIVE_INFINITY && !this.isLatestEpochKnown()) return
      const sequence = this.sequences.get(`${incarnation}/${this.lastDelivered + 1}`)
      const message = this.fullMessageOf(sequence)
      if (sequence === undefined || message === undefined) return
      this.lastDelivered++
      const { assert } = this.options.world
      assert.cluster.unique('a sequence number names one message', `${incarnation}/${this.lastDelivered}`, message)
      assert.sometimes(this.currentEpoch > 0, 'a sequencer continues after it has lost its disk')
      this.deliverOnce(message)
      this.options.finish(sequence)
    }
  }

  private deliverOnce(message: BroadcastItem): void {
    if (this.delivered.has(message)) return
    this.delivered.add(message)
    this.options.deliver(message)
  }

  /**
   * Whether every known incarnation of the sequencer appears in `epochs`. If one is missing, delivery must wait: only
   * its epoch message says which earlier sequence numbers are valid.
   */
  private isLatestEpochKnown(): boolean {
    const known = new Set(this.epochs.map(([incarnation]) => incarnation))
    return [...this.incarnations].every((incarnation) => known.has(incarnation))
  }

  private fullMessageOf(sequence: BroadcastItem | undefined): BroadcastItem | undefined {
    const control = sequence && getControlMessage(sequence)
    return control?.kind === 'sequence' ? this.messages.get(control.of) : undefined
  }

  private sequence(message: BroadcastItem): void {
    const of = getItemId(message)
    if (!this.sequenced.has(of)) this.announce({ kind: 'sequence', sequence: this.lastAssigned + 1, of })
  }

  private beginEpoch(): void {
    const past = this.epochs.map((epoch, n) => (n === this.epochs.length - 1 ? this.closeEpoch(epoch) : epoch))
    // Also list the incarnations that lost their disk before they began an epoch. They have no valid sequence numbers.
    const known = new Set([this.options.incarnation, ...past.map(([incarnation]) => incarnation)])
    const others = [...this.incarnations].filter((incarnation) => !known.has(incarnation))
    this.announce({ kind: 'epoch', past: [...past, ...others.map((one): Epoch => [one, 0])] })
  }

  /**
   * Ends an epoch just before the first sequence number or message that is missing here. This node has collected the
   * items of all nodes, so no node can have delivered past that gap.
   */
  private closeEpoch([incarnation]: Epoch): Epoch {
    let last = 0
    while (this.fullMessageOf(this.sequences.get(`${incarnation}/${last + 1}`)) !== undefined) last++
    return [incarnation, last]
  }

  private announce(control: ControlMessage): void {
    this.noteOwnControl(control)
    this.options.broadcastControl(control)
  }

  /** Records a control message that this node is broadcasting, or broadcast before a restart. */
  private noteOwnControl(control: ControlMessage): void {
    if (control.kind === 'sequence') {
      this.sequenced.add(control.of)
      this.lastAssigned = Math.max(this.lastAssigned, control.sequence)
      return
    }
    this.hasBegunEpoch = true
    for (const [incarnation, last] of control.past)
      for (let sequence = 1; sequence <= last; sequence++)
        this.sequenced.add(getItemId(this.fullMessageOf(this.sequences.get(`${incarnation}/${sequence}`))!))
  }
}

const getControlMessage = ({ stamp }: BroadcastItem): ControlMessage => stamp as ControlMessage
