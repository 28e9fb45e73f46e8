/**
 * Synchronizes replicas by delta intervals (Almeida, Shoker, Baquero 2018, algorithm 2). A node numbers its changes and
 * sends each peer the join of those that the peer has not acknowledged. If some of them have been discarded, it sends
 * its whole state instead.
 *
 * Example: a node keeps changes 11 to 50. A peer that has acknowledged 47 gets the join of 48, 49 and 50; a peer that
 * has acknowledged 5 gets the whole state.
 *
 * A peer that loses its disk also loses changes that it had acknowledged. Deltas are therefore addressed to one
 * incarnation; any other incarnation rejects them and gets the whole state.
 */
import type { Body, Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { type CrdtObject, joinObjects } from './lattice.ts'

const SYNC_MS = 150
/** A peer that lacks at most this many changes gets each new change at once. Other peers wait for the periodic sync. */
const MAX_EAGER_LAG = 10

export type ObjectsByKey = Readonly<Record<string, CrdtObject>>

interface Peer {
  incarnation: string | null
  /** The last change that the peer has acknowledged. */
  acknowledged: number
}

export interface DeltaSyncOptions {
  readonly bug: Bug | 'none'
  readonly run: string
  readonly incarnation: string
  /** How many recent changes a node keeps. A peer that needs older ones gets the whole state. */
  readonly keptChanges: number
  readonly allObjects: () => ObjectsByKey
  /** Merges the objects, and calls back when they are durable. */
  readonly receive: (objects: ObjectsByKey, then: () => void) => void
  /** Called when a peer has acknowledged all changes up to the number `change`. */
  readonly onReplicated: (change: number) => void
}

export class DeltaSync {
  private readonly peers: ReadonlyMap<string, Peer>
  private changes: { readonly number: number; readonly objects: ObjectsByKey }[] = []
  private lastChange = 0

  constructor(
    private readonly world: World,
    private readonly options: DeltaSyncOptions,
  ) {
    this.peers = new Map(peersOf(world).map((name) => [name, { incarnation: null, acknowledged: 0 }]))
    this.tick()
  }

  /** Records a change to send to the peers, and returns its sequence number. */
  noteChange(objects: ObjectsByKey): number {
    this.changes = [...this.changes.slice(1 - this.options.keptChanges), { number: ++this.lastChange, objects }]
    return this.lastChange
  }

  sendToNearPeers(): void {
    for (const [name, peer] of this.peers)
      if (this.lastChange - peer.acknowledged <= MAX_EAGER_LAG) this.send(name, peer)
  }

  /** Handles a message of type `changes` or `acknowledge`. */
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
    const isFullState = (acknowledged + 1 < firstKept || acknowledged === 0) && bug !== 'CD8'
    const objects = isFullState ? allObjects() : this.changesAfter(acknowledged)
    this.world.assert.sometimes(isFullState && acknowledged > 0, 'a peer lags behind the kept deltas')
    const meantFor = isFullState ? null : receiver
    const message = { type: 'changes', incarnation, run, meantFor, upTo: this.lastChange }
    this.world.send(name, { objects, ...message })
  }

  private changesAfter(change: number): ObjectsByKey {
    const all: Record<string, CrdtObject> = {}
    for (const { number, objects } of this.changes)
      if (number > change)
        for (const [key, object] of Object.entries(objects)) all[key] = joinObjects(all[key], object, 'none')
    return all
  }

  private receiveChanges(src: string, { objects, meantFor, run, upTo }: Body): void {
    const { incarnation, receive } = this.options
    const acknowledge = (change: unknown): void =>
      this.world.send(src, { type: 'acknowledge', incarnation, run: run!, upTo: change })
    if (meantFor !== null && meantFor !== incarnation) acknowledge(0)
    else receive(objects as ObjectsByKey, () => acknowledge(upTo))
  }
}
