/**
 * Total order: all nodes deliver the same messages in the same order.
 *
 * The first node is a fixed sequencer. It broadcasts a sequence number for each message, and nodes deliver in that order;
 * while it is down, no new message is ordered. The sequencer itself delivers a message only once its sequence number is
 * stable. After losing its disk, it collects the surviving sequence numbers from all other nodes and starts a new epoch,
 * which declares where each earlier epoch ends.
 *
 * Example: y reaches the sequencer before x, so it broadcasts (1, y) and (2, x). A node that received x first still
 * delivers y, then x.
 *
 * Cost: one extra broadcast per message. Source: Défago, Schiper and Urbán, "Total Order Broadcast and Multicast
 * Algorithms", 2004, section 4.1.
 */
import type { Json, World } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import { type Item, nameOf, nodeOf } from './item.ts'
import type { Deliver, Order, Stamped } from './order.ts'

/** A control message from the sequencer. */
type Word =
  /** Starts a new epoch, and lists the earlier epochs in order. */
  | { readonly kind: 'epoch'; readonly past: readonly Epoch[] }
  /** A sequence number, counted from 1 in each incarnation, and the name of its message. */
  | { readonly kind: 'sequence'; readonly sequence: number; readonly of: string }

/** An incarnation of the sequencer, and its last valid sequence number. */
type Epoch = readonly [incarnation: string, last: number]

const GO6_WAIT_MS = 300

export interface TotalOptions {
  readonly world: Pick<World, 'self' | 'nodes' | 'after'>
  readonly incarnation: string
  readonly bug: Bug | 'none'
  readonly deliver: Deliver
  readonly broadcastWord: (word: Json) => void
  /** Calls back when a majority has processed one of this node's items. */
  readonly whenStable: (item: Item, then: () => void) => void
  /** Marks a control message as processed. */
  readonly finish: (word: Item) => void
}

export class TotalOrder implements Order {
  private readonly messages = new Map<string, Item>()
  private readonly delivered = new Set<Item>()
  /** Sequence-number assignments, keyed by incarnation and sequence number. */
  private readonly sequences = new Map<string, Item>()
  private epochs: readonly Epoch[] = []
  /** The index of the epoch being delivered, and the last sequence number delivered in it. */
  private currentEpoch = 0
  private lastDelivered = 0
  /** The sequencer's incarnations that are known here. */
  private readonly incarnations = new Set<string>()
  // Used by the sequencer only: the messages that have a sequence number, and the last number assigned.
  private readonly sequenced = new Set<string>()
  private lastGiven = 0
  private hasBegunEpoch = false
  private isSequencing = false

  constructor(private readonly options: TotalOptions) {
    // A new sequencer must not act on late sequence numbers that its own epoch will declare invalid.
    this.onIncarnation(options.incarnation)
  }

  stamp(): Stamped {
    return { stamp: null }
  }

  take(item: Item): void {
    const { options } = this
    if (item.message !== null) {
      this.messages.set(nameOf(item), item)
      if (options.bug === 'GO6') options.world.after(GO6_WAIT_MS, () => this.deliverOnce(item))
      this.deliverNext()
      if (this.isSequencing) this.sequence(item)
    } else if (item.incarnation !== options.incarnation) this.receiveWord(item)
    else {
      this.noteOwnWord(wordOf(item))
      options.finish(item)
      options.whenStable(item, () => this.receiveWord(item))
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
    if (nodeOf(incarnation) === this.options.world.nodes[0]) this.incarnations.add(incarnation)
  }

  private receiveWord(item: Item): void {
    const word = wordOf(item)
    if (word.kind === 'sequence') this.sequences.set(`${item.incarnation}/${word.sequence}`, item)
    else {
      if (word.past.length >= this.epochs.length)
        this.epochs = [...word.past, [item.incarnation, Number.POSITIVE_INFINITY]]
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
      const message = this.messageOf(sequence)
      if (sequence === undefined || message === undefined) return
      this.lastDelivered++
      this.deliverOnce(message)
      this.options.finish(sequence)
    }
  }

  private deliverOnce(message: Item): void {
    if (this.delivered.has(message)) return
    this.delivered.add(message)
    this.options.deliver(message)
  }

  /** Once the sequencer has a new incarnation, only its epoch message says which earlier sequence numbers are valid. */
  private isLatestEpochKnown(): boolean {
    const known = new Set(this.epochs.map(([incarnation]) => incarnation))
    return [...this.incarnations].every((incarnation) => known.has(incarnation))
  }

  private messageOf(sequence: Item | undefined): Item | undefined {
    const word = sequence && wordOf(sequence)
    return word?.kind === 'sequence' ? this.messages.get(word.of) : undefined
  }

  private sequence(message: Item): void {
    const of = nameOf(message)
    if (!this.sequenced.has(of)) this.say({ kind: 'sequence', sequence: this.lastGiven + 1, of })
  }

  private beginEpoch(): void {
    const past = this.epochs.map((epoch, n) =>
      n === this.epochs.length - 1 ? this.endOf(epoch) : epoch,
    )
    // Incarnations that ended before they had begun an epoch.
    const known = new Set([this.options.incarnation, ...past.map(([incarnation]) => incarnation)])
    const others = [...this.incarnations].filter((incarnation) => !known.has(incarnation))
    this.say({ kind: 'epoch', past: [...past, ...others.map((one): Epoch => [one, 0])] })
  }

  /** Ends an epoch before the first missing sequence number or message. No node has it, so none has delivered past it. */
  private endOf([incarnation]: Epoch): Epoch {
    let last = 0
    while (this.messageOf(this.sequences.get(`${incarnation}/${last + 1}`)) !== undefined) last++
    return [incarnation, last]
  }

  private say(word: Word): void {
    this.noteOwnWord(word)
    this.options.broadcastWord(word)
  }

  /** Records a control message that this node is broadcasting, or broadcast before a restart. */
  private noteOwnWord(word: Word): void {
    if (word.kind === 'sequence') {
      this.sequenced.add(word.of)
      this.lastGiven = Math.max(this.lastGiven, word.sequence)
      return
    }
    this.hasBegunEpoch = true
    for (const [incarnation, last] of word.past)
      for (let sequence = 1; sequence <= last; sequence++)
        this.sequenced.add(
          nameOf(this.messageOf(this.sequences.get(`${incarnation}/${sequence}`))!),
        )
  }
}

const wordOf = ({ stamp }: Item): Word => stamp as Word
