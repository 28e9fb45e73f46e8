/**
 * The layer that brings an item to all nodes. The order layers above rely on it, and it knows nothing of them (Hadzilacos
 * and Toueg, "A Modular Approach to Fault-Tolerant Broadcasts and Related Problems", 1994, section 3). Algorithm numbers
 * are those of Cachin et al.; gossip.ts has another way.
 */
import type { Body, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import type { Heartbeats } from './heartbeats.ts'
import { type Item, nodeOf } from './item.ts'
import type { Links } from './links.ts'

export interface Dissemination {
  /** Called when an item, local or received, has become durable on this node. */
  forward(item: Item, from: string): void
  /** Called after a restart with the items that the node has on disk. */
  resume(items: readonly Item[]): void
  /** A node has begun a new incarnation, and no longer forwards the items of earlier ones. */
  onIncarnation?(incarnation: string): void
  /** A message from the same layer of another node. */
  receive?(src: string, body: Body): void
}

export interface DisseminationOptions {
  readonly world: World
  readonly bug: Bug | 'none'
  readonly links: Links
  readonly heartbeats: Heartbeats
  readonly channel: string
  readonly incarnation: string
  readonly items: () => readonly Item[]
  readonly receive: (item: Item, from: string) => void
}

const sendToPeers = (
  { world, links, channel }: DisseminationOptions,
  item: Item,
  ...except: readonly string[]
): void => {
  for (const name of peersOf(world)) if (!except.includes(name)) links.send(name, { channel, item })
}

/** Best-effort broadcast (algorithm 3.1): only the sender sends. If it crashes, some nodes never get the item. */
export class BestEffort implements Dissemination {
  constructor(private readonly options: DisseminationOptions) {}

  forward(item: Item): void {
    if (nodeOf(item.incarnation) === this.options.world.self) sendToPeers(this.options, item)
  }

  resume(): void {}
}

/**
 * Eager reliable broadcast (algorithm 3.3): every node forwards an item when it first receives it. This needs no failure
 * detector, but costs O(n²) messages per item for n nodes.
 */
export class Eager implements Dissemination {
  /** Node → its current incarnation. */
  private readonly current = new Map<string, string>()

  constructor(private readonly options: DisseminationOptions) {}

  /** Skips the item's sender and the node that relayed it, unless the sender has since lost its disk. */
  forward(item: Item, from: string): void {
    const { incarnation } = item
    const sender = nodeOf(incarnation)
    const hasItem = (this.current.get(sender) ?? incarnation) === incarnation
    // A packet can arrive after the disk of its sender is gone.
    sendToPeers(this.options, item, ...(hasItem ? [from, sender] : []))
  }

  onIncarnation(incarnation: string): void {
    this.current.set(nodeOf(incarnation), incarnation)
  }

  /** The node no longer knows which items the others have, so it sends all again. */
  resume(items: readonly Item[]): void {
    for (const item of items) this.forward(item, this.options.world.self)
  }
}

/**
 * Lazy reliable broadcast (algorithm 3.2): the sender sends an item to all nodes, and the others forward it only if they
 * suspect that the sender has failed. Without suspicions this costs O(n) messages per item; a false suspicion costs extra
 * messages but is harmless. A node that has lost its disk cannot finish its earlier broadcasts, so the others forward the
 * items of its earlier incarnations.
 */
export class Lazy implements Dissemination {
  /** Node → its current incarnation. */
  private readonly current = new Map<string, string>()

  constructor(private readonly options: DisseminationOptions) {
    options.heartbeats.onSuspicion((node) => this.forwardAll((one) => nodeOf(one) === node))
  }

  /** Does not skip the node that the item came from, because that node may since have lost its disk. */
  forward(item: Item): void {
    const { incarnation } = item
    if (incarnation === this.options.incarnation || this.hasFailed(incarnation))
      sendToPeers(this.options, item)
  }

  resume(items: readonly Item[]): void {
    for (const item of items) this.forward(item)
  }

  onIncarnation(incarnation: string): void {
    const node = nodeOf(incarnation)
    this.current.set(node, incarnation)
    this.forwardAll((one) => nodeOf(one) === node && one !== incarnation)
  }

  private hasFailed(incarnation: string): boolean {
    const { heartbeats, world } = this.options
    const node = nodeOf(incarnation)
    if (node === world.self || heartbeats.isSuspected(node)) return true
    return (this.current.get(node) ?? incarnation) !== incarnation
  }

  private forwardAll(isMeant: (incarnation: string) => boolean): void {
    for (const item of this.options.items())
      if (isMeant(item.incarnation)) sendToPeers(this.options, item)
  }
}
