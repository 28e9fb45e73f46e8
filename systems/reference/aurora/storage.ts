/**
 * A storage node (SIGMOD 2017, section 3.3). It keeps a copy of the log, builds pages from it, and fetches missing
 * records from its peers by gossip. It does not vote on writes and knows nothing about transactions, but it enforces
 * epochs: once it has promised an epoch to a writer, it rejects writers of earlier epochs. "Rather than waiting for a
 * lease to expire, we just change the locks on the door" (SIGMOD 2018, section 2.4). It acknowledges only durable
 * records.
 */
import type { Body, Message, Program, World } from '../../../harness/index.ts'
import { QuorumCalls } from '../shared/quorum-calls.ts'
import { reply } from '../shared/replies.ts'
import { peersOf } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { JoinProtocol } from './joining.ts'
import { Segment } from './segment.ts'
import type { EpochPromise, LogRecord, SegmentStatus, Volume } from './volume.ts'

export interface NodeOptions {
  readonly bug: Bug | 'none'
  readonly batch: number
  readonly databases: readonly string[]
  readonly storage: readonly string[]
}

/** The average interval at which a node asks a random peer for missing records, ms. */
const GOSSIP_MS = 500

interface DurableState {
  readonly promised: EpochPromise
  readonly volume: Volume
}

const INITIAL_STATE: DurableState = {
  promised: { epoch: 0, owner: '' },
  volume: { epoch: 0, truncations: [] },
}

export class StorageNode implements Program {
  private stored: DurableState
  private readonly segment: Segment
  private readonly calls: QuorumCalls
  private readonly joining: JoinProtocol
  private readonly peers: readonly string[]
  private readonly has = (bug: Bug): boolean => this.options.bug === bug

  constructor(
    private readonly world: World,
    private readonly options: NodeOptions,
  ) {
    this.stored = (world.storage.get('volume') as DurableState | undefined) ?? INITIAL_STATE
    this.segment = new Segment(world.storage, this.stored.volume.truncations)
    this.calls = new QuorumCalls(world)
    this.peers = peersOf({ nodes: options.storage, self: world.self })
    this.joining = new JoinProtocol(world, this.calls, {
      databases: options.databases,
      peers: this.peers,
      scl: () => this.segment.scl,
      adopt: ({ volume, promised }) => this.adopt(volume, promised),
    })
    this.gossip()
  }

  receive(message: Message): void {
    const { src, body } = message
    const { isMember } = this.joining
    if (body.type === 'pull') this.answerPull(message)
    else if (body.type === 'records') this.receiveRecords(message)
    else if (body.type === 'survey') {
      const { promised } = this.stored
      this.sendWhenDurable(message, { type: 'survey_ok', ...this.survey(), promised })
    } else if (body.type.endsWith('_ok')) this.calls.receiveReply(message)
    else if (body.type === 'identify') {
      const { incarnation } = this.joining
      if (body.incarnation === incarnation) this.world.send(src, { type: 'identify_ok', call: body.call, incarnation })
    } else if (body.type === 'status') reply(this.world, message, { type: 'status_ok', leads: false, member: isMember })
    else if (body.type === 'redo') this.receiveRedo(message)
    else if (body.type === 'open') this.open(message)
    else if (body.type === 'page' && isMember) this.sendPage(src, body)
    else if (body.type === 'fence' && isMember) this.promise(message)
  }

  /** Promises an epoch to a candidate writer, which fences off all earlier writers. */
  private promise(message: Message): void {
    const { epoch, owner } = message.body as unknown as EpochPromise
    const { promised } = this.stored
    const isSame = epoch === promised.epoch && owner === promised.owner
    if (epoch <= promised.epoch && !isSame) {
      this.refuse(message)
      return
    }
    this.store({ ...this.stored, promised: { epoch, owner } })
    this.sendWhenDurable(message, { type: 'fence_ok', ...this.survey() })
  }

  /**
   * Handles a new writer's `open` message: adopts the writer's epoch and drops the records that its recovery annulled.
   */
  private open(message: Message): void {
    const volume = message.body.volume as Volume
    const { epoch } = volume
    if (this.isStale(epoch)) this.refuse(message)
    else {
      this.adopt(volume)
      this.acknowledge(message, { type: 'taken', epoch, number: 0, scl: this.segment.scl })
    }
  }

  private receiveRedo(message: Message): void {
    const { epoch, number, records } = message.body
    const current = this.stored.volume.epoch
    this.world.assert.sometimes(this.isStale(epoch as number), 'a fenced writer sends records')
    if (this.isStale(epoch as number)) this.refuse(message)
    else if (this.has('AU5') ? current > 0 : current === epoch) {
      this.segment.add(records as readonly LogRecord[])
      const scl = this.has('AU3') ? this.segment.highest : this.segment.scl
      this.acknowledge(message, { type: 'taken', epoch, number, scl })
    }
  }

  private isStale(epoch: number): boolean {
    return epoch < this.stored.promised.epoch && !this.has('AU5')
  }

  private refuse({ src }: Message): void {
    const { epoch } = this.stored.promised
    if (this.joining.isMember) this.world.send(src, { type: 'refused', epoch })
  }

  /** A joining node stores records but does not acknowledge them, so it counts toward no quorum. */
  private acknowledge(message: Message, answer: Body): void {
    if (this.joining.isMember) this.sendWhenDurable(message, answer)
  }

  /** Replies once all earlier writes are durable. */
  private sendWhenDurable({ src, body }: Message, answer: Body): void {
    const { incarnation } = this.joining
    const { call } = body
    this.world.storage.sync(() => this.world.send(src, { incarnation, call, ...answer }))
  }

  /** Sends a page as of the LSN `at`, or its latest version if `at` is missing (SIGMOD 2018, section 3.1). */
  private sendPage(database: string, { page, at, fetch }: Body): void {
    const readPoint = (at as number | undefined) ?? this.segment.scl
    const value = this.segment.page(page as string, readPoint)
    const type = value === undefined ? 'behind' : 'page'
    this.world.send(database, { type, fetch, value })
  }

  private gossip(): void {
    const peer = this.peers[Math.floor(this.world.random() * this.peers.length)]
    if (peer !== undefined) this.pullFrom(peer)
    this.world.after(GOSSIP_MS * (0.5 + this.world.random()), () => this.gossip())
  }

  private pullFrom(peer: string): void {
    const { scl } = this.segment
    this.world.send(peer, { type: 'pull', epoch: this.stored.volume.epoch, scl })
  }

  private answerPull({ src, body }: Message): void {
    const { volume } = this.stored
    const epoch = body.epoch as number
    if (volume.epoch < epoch) return
    const isNewer = volume.epoch > epoch
    const records = isNewer ? [] : this.segment.after(body.scl as number, this.options.batch)
    if (isNewer || records.length > 0) this.world.send(src, { type: 'records', volume, records })
  }

  private receiveRecords({ src, body }: Message): void {
    const volume = body.volume as Volume
    const records = body.records as readonly LogRecord[]
    const { epoch } = this.stored.volume
    if (volume.epoch < epoch) return
    this.adopt(volume)
    this.segment.add(records)
    this.joining.checkProgress(this.stored.volume.truncations)
    const hasMore = volume.epoch > epoch || records.length === this.options.batch
    if (hasMore) this.pullFrom(src)
  }

  private survey(): SegmentStatus {
    const { scl, consistent } = this.segment
    return { volume: this.stored.volume, scl, consistent }
  }

  /** Adopts the volume and the promise if they are newer than the stored ones, and drops newly annulled records. */
  private adopt(volume: Volume, promised: EpochPromise = this.stored.promised): void {
    const { stored } = this
    const isLater = volume.epoch > stored.volume.epoch
    const latest = [promised, { epoch: volume.epoch, owner: '' }].reduce(
      (one, other) => (other.epoch > one.epoch ? other : one),
      stored.promised,
    )
    if (!isLater && latest === stored.promised) return
    this.store({ promised: latest, volume: isLater ? volume : stored.volume })
    if (isLater) this.segment.truncate(volume.truncations)
  }

  private store(stored: DurableState): void {
    this.stored = stored
    this.world.storage.put('volume', stored)
  }
}
