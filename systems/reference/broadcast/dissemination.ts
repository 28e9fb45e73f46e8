/**
 * The dissemination layer gets each item to all nodes, in no particular order; the order layers are built on top of it
 * (Hadzilacos and Toueg, "A Modular Approach to Fault-Tolerant Broadcasts and Related Problems", 1994, section 3).
 * Algorithm numbers refer to Cachin et al. 2011. gossip.ts has a further implementation.
 */
import type { Body, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import type { HeartbeatDetector } from './heartbeats.ts'
import { type BroadcastItem, getIncarnationNode } from './item.ts'
import type { PerfectLinks } from './links.ts'

export interface Dissemination {
  /** Called when an item, local or received, has become durable on this node. */
  forward(item: BroadcastItem, from: string): void
  /** Called after a restart with the items that the node has on disk. */
  resume(items: readonly BroadcastItem[]): void
  /**
   * Called when a node has lost its disk and begun a new incarnation. That node no longer forwards its earlier items.
   */
  onIncarnation?(incarnation: string): void
  /** Handles a message from the dissemination layer of another node. */
  receive?(src: string, body: Body): void
}

export interface DisseminationOptions {
  readonly world: World
  readonly bug: Bug | 'none'
  readonly links: PerfectLinks
  readonly heartbeats: HeartbeatDetector
  readonly channel: string
  readonly incarnation: string
  readonly items: () => readonly BroadcastItem[]
  readonly receive: (item: BroadcastItem, from: string) => void
}

const sendToPeers = (
  { world, links, channel }: DisseminationOptions,
  item: BroadcastItem,
  ...except: readonly string[]
): void => {
  for (const name of peersOf(world)) if (!except.includes(name)) links.send(name, { channel, item })
}

/** Best-effort broadcast (algorithm 3.1): only the sender sends. If it crashes, some nodes never get the item. */
export class BestEffortBroadcast implements Dissemination {
  constructor(private readonly options: DisseminationOptions) {}

  forward(item: BroadcastItem): void {
    if (getIncarnationNode(item.incarnation) === this.options.world.self) sendToPeers(this.options, item)
  }

  resume(): void {}
}

/**
 * Eager reliable broadcast (algorithm 3.3): every node forwards an item when it first receives it. This needs no
 * failure detector, but costs O(n²) messages per item for n nodes.
 */
export class EagerBroadcast implements Dissemination {
  /** Node → its current incarnation. */
  private readonly current = new Map<string, string>()

  constructor(private readonly options: DisseminationOptions) {}

  /** Skips the item's sender and the node that relayed it, unless the sender has since lost its disk. */
  forward(item: BroadcastItem, from: string): void {
    const { incarnation } = item
    const sender = getIncarnationNode(incarnation)
    const hasItem = (this.current.get(sender) ?? incarnation) === incarnation
    // If the sender has lost its disk since it sent the item, skip no node: the sender needs its own item back.
    sendToPeers(this.options, item, ...(hasItem ? [from, sender] : []))
  }

  onIncarnation(incarnation: string): void {
    this.current.set(getIncarnationNode(incarnation), incarnation)
  }

  /** Resends all items after a restart, because this node no longer knows which items its peers have. */
  resume(items: readonly BroadcastItem[]): void {
    for (const item of items) this.forward(item, this.options.world.self)
  }
}

/**
 * Lazy reliable broadcast (algorithm 3.2): the sender sends an item to all nodes, and the others forward it only if
 * they suspect that the sender has failed. Without suspicions this costs O(n) messages per item; a false suspicion
 * costs extra messages but is harmless. A node that has lost its disk cannot finish its earlier broadcasts, so the
 * others forward the items of its earlier incarnations.
 */
export class LazyBroadcast implements Dissemination {
  /** Node → its current incarnation. */
  private readonly current = new Map<string, string>()

  constructor(private readonly options: DisseminationOptions) {
    options.heartbeats.onSuspicion((node) => this.forwardAll((one) => getIncarnationNode(one) === node))
  }

  /**
   * Sends the item to all peers if this node broadcast it or its sender seems to have failed. Even the node that the
   * item came from gets it, because that node may since have lost its disk.
   */
  forward(item: BroadcastItem): void {
    const { incarnation } = item
    if (incarnation === this.options.incarnation || this.hasFailed(incarnation)) sendToPeers(this.options, item)
  }

  resume(items: readonly BroadcastItem[]): void {
    for (const item of items) this.forward(item)
  }

  onIncarnation(incarnation: string): void {
    const node = getIncarnationNode(incarnation)
    this.current.set(node, incarnation)
    this.forwardAll((one) => getIncarnationNode(one) === node && one !== incarnation)
  }

  private hasFailed(incarnation: string): boolean {
    const { heartbeats, world } = this.options
    const node = getIncarnationNode(incarnation)
    if (node === world.self || heartbeats.isSuspected(node)) return true
    return (this.current.get(node) ?? incarnation) !== incarnation
  }

  private forwardAll(shouldForward: (incarnation: string) => boolean): void {
    for (const item of this.options.items()) if (shouldForward(item.incarnation)) sendToPeers(this.options, item)
  }
}
