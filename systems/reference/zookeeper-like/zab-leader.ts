/**
 * The leader's part of Zab, for one epoch: discovery, synchronization and broadcast (Junqueira and others 2011, section
 * IV).
 */
import type { Body, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'

/** A transaction with its zxid. The lower 32 bits of a zxid are a counter, and the upper bits are the epoch. */
export interface Proposal<Txn> {
  readonly zxid: number
  readonly txn: Txn
}
export const getEpoch = (zxid: number): number => Math.floor(zxid / 2 ** 32)

export interface HistoryPosition {
  readonly currentEpoch: number
  readonly lastZxid: number
}

export const isLater = (a: HistoryPosition, b: HistoryPosition): boolean =>
  a.currentEpoch === b.currentEpoch ? a.lastZxid > b.lastZxid : a.currentEpoch > b.currentEpoch

/**
 * A follower abandons a leader that is silent for this long, ms. A leader waits two or five times as long for a quorum.
 */
export const TIMEOUT_MS = 300
const BATCH = 200

export const HAS_INITIAL_HISTORY = 'a server in an epoch has the initial history of its leader'

/** The server on which a leader runs. */
export interface Replica<Txn> {
  readonly world: World
  readonly history: readonly Proposal<Txn>[]
  readonly position: HistoryPosition
  readonly delivered: number
  /** Whether proposals are acknowledged before they are synced to disk (seeded bug ZL3). */
  readonly acknowledgesEarly: boolean
  append(proposal: Proposal<Txn>): void
  setEpochs(changes: { readonly currentEpoch: number }): void
  deliverUpTo(length: number): void
  stepDown(): void
}

interface Follower {
  /** How many entries of the leader's history the follower has. */
  length: number
  /** Whether it has acknowledged NEWLEADER. */
  isSynchronized: boolean
  heardAt: number
}

export class ZabLeader<Txn> {
  private phase: 'starting' | 'discovery' | 'synchronization' | 'broadcast' | 'ended' = 'starting'
  /** The servers that have acknowledged the epoch, including the leader itself. */
  private readonly followers = new Map<string, Follower>()
  private readonly world: World
  private readonly quorum: number
  private readonly begunAt: number
  private counter = 0

  constructor(
    private readonly replica: Replica<Txn>,
    private readonly epoch: number,
  ) {
    const { world } = replica
    this.world = world
    this.quorum = Math.floor(world.nodes.length / 2) + 1
    this.begunAt = world.steady()
    this.followers.set(world.self, { length: 0, isSynchronized: false, heardAt: Infinity })
    world.storage.sync(() => {
      if (this.phase === 'starting') this.phase = 'discovery'
    })
  }

  get isEstablished(): boolean {
    return this.phase === 'broadcast'
  }

  stop(): void {
    this.phase = 'ended'
  }

  /**
   * Steps down if no quorum has been heard from recently. Otherwise resends unacknowledged messages, which also serve
   * as heartbeats.
   */
  tick(): void {
    const since = this.world.steady() - (this.isEstablished ? 5 : 2) * TIMEOUT_MS
    const heard = [...this.followers.values()].filter(({ heardAt }) => heardAt > since)
    if (this.begunAt < since && heard.length < this.quorum) this.replica.stepDown()
    else if (this.phase !== 'starting') for (const peer of peersOf(this.world)) this.update(peer)
  }

  private update(peer: string): void {
    const { history } = this.replica
    const follower = this.followers.get(peer)
    if (follower === undefined || this.phase === 'discovery')
      this.world.send(peer, { type: 'NEWEPOCH', epoch: this.epoch })
    else if (follower.isSynchronized) this.send(peer, 'PROPOSE', follower.length, follower.length + BATCH)
    else this.send(peer, 'NEWLEADER', follower.length, history.length)
  }

  private send(peer: string, type: string, from: number, to: number): void {
    const { history, delivered } = this.replica
    const committed = this.isEstablished ? delivered : null
    this.world.send(peer, {
      type,
      epoch: this.epoch,
      from,
      proposals: history.slice(from, to),
      committed,
    })
  }

  receive(src: string, body: Body): void {
    if (body.epoch !== this.epoch) return
    if (body.type === 'ACK') this.acknowledge(src, body.length as number)
    else if (!this.followers.has(src)) this.admit(src, body as Body & HistoryPosition)
  }

  private admit(src: string, answer: Body & HistoryPosition): void {
    const { replica, followers, world } = this
    if (this.phase === 'discovery' && isLater(answer, replica.position)) {
      replica.stepDown()
      return
    }
    // Find the prefix that the follower shares with the leader. Two histories that contain the same zxid are identical
    // up to it.
    const ends = answer.ends as Readonly<Record<number, number>>
    const length = replica.history.findLastIndex(({ zxid }) => zxid <= (ends[getEpoch(zxid)] ?? 0)) + 1
    followers.set(src, { length, isSynchronized: false, heardAt: world.steady() })
    if (this.phase !== 'discovery') this.update(src)
    else if (followers.size >= this.quorum) {
      this.phase = 'synchronization'
      world.assert.cluster.raise(HAS_INITIAL_HISTORY, this.epoch, replica.history.length)
      replica.setEpochs({ currentEpoch: this.epoch })
      this.flush()
      this.tick()
    }
  }

  propose(txn: Txn): void {
    const { length } = this.replica.history
    this.replica.append({ zxid: this.epoch * 2 ** 32 + ++this.counter, txn })
    for (const peer of peersOf(this.world)) this.send(peer, 'PROPOSE', length, length + 1)
    if (this.replica.acknowledgesEarly) this.acknowledge(this.world.self, length + 1)
    else this.flush()
  }

  private flush(): void {
    const { length } = this.replica.history
    this.world.storage.sync(() => this.acknowledge(this.world.self, length))
  }

  private acknowledge(name: string, length: number): void {
    const { replica, world } = this
    const follower = this.followers.get(name)
    if (follower === undefined || this.phase === 'ended') return
    // A stale acknowledgement lowers `length`, which is harmless: the leader just resends some proposals.
    Object.assign(follower, {
      length,
      isSynchronized: true,
      heardAt: Math.max(follower.heardAt, world.steady()),
    })
    const lengths = [...this.followers.values()].flatMap((one) => (one.isSynchronized ? one.length : []))
    const committed = lengths.sort((a, b) => b - a)[this.quorum - 1]
    if (committed === undefined || (this.isEstablished && committed <= replica.delivered)) return
    if (!this.isEstablished) world.log(`leads in epoch ${this.epoch}`)
    world.assert.cluster.unique('an epoch has one leader', this.epoch, world.self)
    this.phase = 'broadcast'
    replica.deliverUpTo(committed)
    for (const peer of peersOf(world)) this.send(peer, 'COMMIT', 0, 0)
  }
}
