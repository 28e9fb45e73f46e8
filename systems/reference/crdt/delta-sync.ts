/**
 * Synchronizes replicas by delta intervals (Almeida, Shoker, Baquero 2018, algorithm 2). A node numbers its changes and
 * sends each peer the join of those that the peer has not acknowledged. If some of them have been discarded, it sends its
 * whole state instead.
 *
 * Example: a node keeps changes 11 to 50. A peer that has acknowledged 47 gets the join of 48, 49 and 50; a peer that has
 * acknowledged 5 gets the whole state.
 *
 * A peer that loses its disk also loses changes that it had acknowledged. Deltas are therefore addressed to one
 * incarnation; any other incarnation rejects them and gets the whole state.
 */
import type { Body, Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { join, type Replicated } from './lattice.ts'

const SYNC_MS = 150
/** How many changes are kept. */
const KEPT = 40
/** New changes are sent at once to nodes that lack at most this many. */
const NEAR = 10

export type Objects = Readonly<Record<string, Replicated>>

interface Peer {
  incarnation: string | null
  /** The last change that the peer has acknowledged. */
  acknowledged: number
}

export interface DeltaSyncOptions {
  readonly bug: Bug | 'none'
  readonly run: string
  readonly incarnation: string
  readonly allObjects: () => Objects
  /** Merges the objects, and calls back when they are durable. */
  readonly receive: (objects: Objects, then: () => void) => void
  /** Called when a peer has acknowledged all changes up to this one. */
  readonly onReplicated: (change: number) => void
}

export class DeltaSync {
  private readonly peers: ReadonlyMap<string, Peer>
  private changes: { readonly number: number; readonly objects: Objects }[] = []
  private lastChange = 0

  constructor(
    private readonly world: World,
    private readonly options: DeltaSyncOptions,
  ) {
    this.peers = new Map(
      peersOf(world).map((name) => [name, { incarnation: null, acknowledged: 0 }]),
    )
    this.tick()
  }

  /** @returns the number of the change */
  noteChange(objects: Objects): number {
    this.changes = [...this.changes.slice(1 - KEPT), { number: ++this.lastChange, objects }]
    return this.lastChange
  }

  sendToNearPeers(): void {
    for (const [name, peer] of this.peers)
      if (this.lastChange - peer.acknowledged <= NEAR) this.send(name, peer)
  }

  /** A message of type `changes` or `acknowledge`. */
  receive({ src, body }: Message): void {
    const peer = this.peers.get(src)!
    if (peer.incarnation !== body.incarnation) {
      peer.incarnation = body.incarnation as string
      peer.acknowledged = 0
    }
    if (body.type === 'changes') this.receiveChanges(src, body)
    else if (body.run === this.options.run) {
      const upTo = body.upTo as number
      peer.acknowledged = Math.max(peer.acknowledged, upTo)
      this.options.onReplicated(upTo)
    }
  }

  private tick(): void {
    for (const [name, peer] of this.peers) this.send(name, peer)
    this.world.after(SYNC_MS, () => this.tick())
  }

  private send(name: string, { acknowledged, incarnation: receiver }: Peer): void {
    const { incarnation, run, bug, allObjects } = this.options
    const firstKept = this.changes[0]?.number ?? this.lastChange + 1
    const isWhole = (acknowledged + 1 < firstKept || acknowledged === 0) && bug !== 'CD8'
    const objects = isWhole ? allObjects() : this.changesAfter(acknowledged)
    const meantFor = isWhole ? null : receiver
    const message = { type: 'changes', incarnation, run, meantFor, upTo: this.lastChange }
    this.world.send(name, { objects, ...message })
  }

  private changesAfter(change: number): Objects {
    const all: Record<string, Replicated> = {}
    for (const { number, objects } of this.changes)
      if (number > change)
        for (const [key, object] of Object.entries(objects))
          all[key] = join(all[key], object, 'none')
    return all
  }

  private receiveChanges(src: string, { objects, meantFor, run, upTo }: Body): void {
    const { incarnation, receive } = this.options
    const acknowledge = (change: unknown): void =>
      this.world.send(src, { type: 'acknowledge', incarnation, run: run!, upTo: change })
    if (meantFor !== null && meantFor !== incarnation) acknowledge(0)
    else receive(objects as Objects, () => acknowledge(upTo))
  }
}
