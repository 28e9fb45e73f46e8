/**
 * A database instance. It runs as a read replica, and tries to become the writer when it has not heard from one for a
 * while. In Aurora the control plane chooses the next writer; here a candidate needs a write quorum of storage nodes to
 * promise to accept no earlier epoch.
 *
 * Recovery finds the last complete mini-transaction that any node of that quorum has without a gap, and annuls all
 * later LSNs that an earlier writer could have allocated. Write quorums overlap, so no acknowledged write is annulled.
 *
 * Example: the four nodes of the quorum report 7, 9, 9 and 12. The new writer keeps the log up to 12, annuls the LSNs
 * above it up to the allocation limit, and continues after that range.
 *
 * Cost: two round trips to a write quorum (fence, then open), with no redo replay. Source: SIGMOD 2017, section 4.3;
 * SIGMOD 2018, section 2.4.
 */
import type { Body, Message, Program, World } from '../../../harness/index.ts'
import { QuorumCalls } from '../shared/quorum-calls.ts'
import { redirect, reply } from '../shared/replies.ts'
import type { Request } from '../shared/store.ts'
import { peersOf, uniqueName } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { Replica } from './replica.ts'
import type { Statement } from './statements.ts'
import type { NodeOptions } from './storage.ts'
import {
  ALLOCATION_LIMIT,
  lastValidLsn,
  latestVolume,
  type SegmentStatus,
  SMALL_WRITE_QUORUM,
  type Volume,
  WRITE_QUORUM,
} from './volume.ts'
import { Writer } from './writer.ts'

const HEARTBEAT_MS = 50
/** The election timeout in ticks is `min` plus a random integer below `jitter`. */
const TIMEOUT_TICKS = { min: 3, jitter: 4 }
/** A candidate without a quorum gives up after this time, ms. */
const CANDIDACY_MS = 250

export class Database implements Program {
  private readonly calls: QuorumCalls
  private readonly replica: Replica
  private writer: Writer | undefined
  /** The highest epoch seen so far. */
  private epoch = 0
  /** Ticks since the last message from a writer. */
  private silentTicks = 0
  private timeoutTicks: number
  /** Identifies this process when it asks storage nodes to promise an epoch. The ID changes with every restart. */
  private readonly owner: string
  private readonly writeQuorum: number
  private readonly has = (bug: Bug): boolean => this.options.bug === bug

  constructor(
    private readonly world: World,
    private readonly options: NodeOptions,
  ) {
    this.owner = uniqueName(world)
    this.writeQuorum = this.has('AU1') ? SMALL_WRITE_QUORUM : WRITE_QUORUM
    this.calls = new QuorumCalls(world)
    const { storage } = options
    this.replica = new Replica(world, this.calls, { storage, usesReadPoint: !this.has('AU4') })
    this.timeoutTicks = this.randomElectionTimeout()
    this.tick()
  }

  receive(message: Message): void {
    const { src, body } = message
    if (body.type === 'request') this.serve(message)
    else if (body.type === 'taken') {
      if (this.calls.isCurrent(message)) this.writer?.receiveAck(message)
    } else if (body.type === 'stream') {
      if (!this.replica.receiveStream(message)) return
      this.silentTicks = 0
      this.noteEpoch(this.replica.epoch)
    } else if (body.type === 'page' || body.type === 'behind') {
      this.writer?.cache.receive(body)
      this.replica.cache.receive(body)
    } else if (body.type === 'vdl') this.writer?.answerVdl(message)
    else if (body.type === 'refused') this.noteEpoch(body.epoch as number)
    else if (body.type === 'reborn')
      this.calls.noteIncarnation(src, body.incarnation as string, () => {
        this.writer?.forget(src)
        this.world.send(src, { type: 'reborn_ok', call: body.call })
      })
    else if (body.type.endsWith('_ok')) this.calls.receiveReply(message)
    else if (body.type === 'status') {
      const { epoch } = this.replica
      const leads = this.writer?.leads === true
      reply(this.world, message, { type: 'status_ok', leads, epoch })
    }
  }

  private serve(message: Message): void {
    const { command } = message.body.request as Request<Statement>
    if (this.writer?.leads) this.writer.serve(message)
    else if (this.writer === undefined && command.f === 'read') this.replica.serve(message)
    else redirect(this.world, message, this.replica.writer)
  }

  private tick(): void {
    if (this.writer?.isCutOff) this.stepDown()
    if (this.writer !== undefined) this.writer.sendHeartbeats()
    else if (++this.silentTicks > this.timeoutTicks) this.startRecovery()
    this.world.after(HEARTBEAT_MS, () => this.tick())
  }

  /** Records an epoch seen in a message. A writer of an earlier epoch steps down. */
  private noteEpoch(epoch: number): void {
    this.epoch = Math.max(this.epoch, epoch)
    if (this.writer !== undefined && this.writer.epoch < epoch) this.stepDown()
  }

  private stepDown(): void {
    this.world.log(`no longer the writer of epoch ${this.writer!.epoch}`)
    this.writer!.close()
    this.writer = undefined
    this.silentTicks = 0
    this.timeoutTicks = this.randomElectionTimeout()
  }

  private randomElectionTimeout(): number {
    return TIMEOUT_TICKS.min + Math.floor(this.world.random() * TIMEOUT_TICKS.jitter)
  }

  private startRecovery(): void {
    const epoch = ++this.epoch
    this.silentTicks = 0
    this.timeoutTicks = this.randomElectionTimeout()
    this.calls.start({
      targets: this.options.storage,
      body: () => ({ type: 'fence', epoch, owner: this.owner }),
      quorum: this.writeQuorum,
      timeoutMs: CANDIDACY_MS,
      done: (replies) => {
        if (this.epoch === epoch) this.recover(epoch, [...replies.values()])
      },
    })
  }

  private recover(epoch: number, replies: readonly Body[]): void {
    const surveys = replies as unknown as readonly SegmentStatus[]
    const { truncations } = latestVolume(surveys)
    const highest = (lsnOf: (survey: SegmentStatus) => number): number =>
      Math.max(...surveys.map((survey) => lastValidLsn(lsnOf(survey), truncations)))
    if (this.has('AU2')) {
      const vcl = highest(({ scl }) => scl)
      this.becomeWriter({ epoch, truncations }, vcl, vcl + 1)
      return
    }
    const vdl = highest(({ consistent }) => consistent)
    // No earlier writer can have allocated an LSN above `upTo`.
    const upTo = Math.max(vdl, truncations.at(-1)?.upTo ?? 0) + ALLOCATION_LIMIT
    const volume = { epoch, truncations: [...truncations, { after: vdl, upTo }] }
    this.becomeWriter(volume, vdl, upTo + 1)
  }

  private becomeWriter(volume: Volume, recovered: number, firstLsn: number): void {
    const { storage, databases } = this.options
    const { writeQuorum, world } = this
    world.log(`writer of epoch ${volume.epoch}, from ${recovered}`)
    const replicas = peersOf({ nodes: databases, self: world.self })
    const options = { storage, replicas, writeQuorum, volume, recovered, firstLsn }
    this.writer = new Writer(world, options)
  }
}
