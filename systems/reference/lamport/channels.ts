/**
 * Reliable FIFO channels, which the paper assumes. Requests are numbered and retransmitted until they are acknowledged,
 * and those that arrive out of order are dropped. An acknowledgement lists the requests that its sender has on disk. To
 * preserve FIFO order, it counts only once all of its sender's earlier requests have arrived.
 */
import type { Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import type { RequestCounts, RequestQueue, TimestampedRequest } from './requests.ts'

/** The interval between retransmissions of unacknowledged requests, ms. */
const RESEND_MS = 40
/** How long a node waits so that it can batch several requests into one message, ms. */
const BATCH_DELAY_MS = 2

interface RequestsMessage {
  /** The number of the sender's requests that precede `requests`. */
  readonly after: number
  readonly requests: readonly TimestampedRequest[]
  /** How many requests from each node the sender has on disk. `made` counts the sender's own requests. */
  readonly acknowledged: RequestCounts
  readonly made: number
}

/** How many of this node's requests have been sent to a peer, and how many the peer has acknowledged. */
interface Progress {
  sent: number
  arrived: number
  arrivedAtLastResend: number
}

export class FifoChannels {
  /** For each node, how many requests from every node it has acknowledged. */
  private readonly acknowledged: Map<string, RequestCounts>
  private readonly progress: Map<string, Progress>
  private isGathering = false

  constructor(
    private readonly world: World,
    private readonly requests: RequestQueue,
    private readonly bug: Bug | 'none',
    private readonly batch: number,
  ) {
    const none = Object.fromEntries(world.nodes.map((name) => [name, 0]))
    this.acknowledged = new Map(world.nodes.map((name) => [name, none]))
    this.progress = new Map(peersOf(world).map((name) => [name, { sent: 0, arrived: 0, arrivedAtLastResend: 0 }]))
    this.resend()
  }

  /** Whether all nodes, including this one, have the first `count` requests of a node on disk. */
  isAcknowledged(node: string, count: number): boolean {
    for (const counts of this.acknowledged.values()) if (counts[node]! < count) return false
    return true
  }

  /** Tells the peers that these requests are durable here, and sends them this node's new requests. */
  acknowledge(counts: RequestCounts): void {
    this.noteAcknowledged(this.world.self, counts)
    if (this.isGathering) return
    this.isGathering = true
    this.world.after(BATCH_DELAY_MS, () => {
      this.isGathering = false
      for (const name of this.progress.keys()) this.send(name)
    })
  }

  /** @returns the new requests that have arrived in order */
  receive({ src, body }: Message): readonly TimestampedRequest[] {
    const { after, requests, acknowledged, made } = body as unknown as RequestsMessage
    const progress = this.progress.get(src)!
    progress.arrived = Math.max(progress.arrived, acknowledged[this.world.self]!)
    const known = this.requests.count(src)
    const fresh = after <= known ? requests.slice(known - after) : []
    const isInOrder = made <= known + fresh.length
    if (isInOrder || this.bug === 'LC4') this.noteAcknowledged(src, acknowledged)
    return fresh
  }

  private send(name: string): void {
    const { self } = this.world
    const progress = this.progress.get(name)!
    const acknowledged = this.acknowledged.get(self)!
    const made = acknowledged[self]!
    const { sent: after } = progress
    const requests = this.requests.from(self, after, made, this.batch)
    const message = { type: 'requests', after, requests }
    this.world.send(name, { acknowledged, made, ...message })
    progress.sent += requests.length
  }

  /** If a peer has acknowledged nothing new since the last call, retransmits from its last acknowledged request. */
  private resend(): void {
    for (const [name, progress] of this.progress) {
      const { arrived, arrivedAtLastResend } = progress
      if (arrived === arrivedAtLastResend || progress.sent < arrived) progress.sent = arrived
      progress.arrivedAtLastResend = arrived
      this.send(name)
    }
    this.world.after(RESEND_MS, () => this.resend())
  }

  private noteAcknowledged(name: string, counts: RequestCounts): void {
    const before = this.acknowledged.get(name)!
    const latest = Object.entries(counts).map(([node, n]) => [node, Math.max(n, before[node]!)])
    this.acknowledged.set(name, Object.fromEntries(latest))
  }
}
