/**
 * A server. It pings the lock service, leads while it holds the leader's lease, and forwards clients' lock requests.
 * For each batch of client requests, the leader loads the state from the storage, executes the batch, and saves the
 * result. Its storage requests carry its term as the fencing token.
 */
import type { Body, Message, Program, World } from '../../../harness/index.ts'
import { redirect, reply, replyResult, replyUnknown } from '../shared/replies.ts'
import { type Request, type Result, Store } from '../shared/store.ts'
import { uniqueName } from '../shared/world.ts'
import { LeaderLease } from './leader-lease.ts'
import { type ForwardedReply, PING_MS, type Pong, type StorageRequest } from './messages.ts'

/** How long the storage may take to answer before the leader asks again, ms. */
const RETRY_MS = 60

/** Client requests that the leader executes together, between one load and one save of the state. */
interface Batch {
  readonly number: number
  readonly messages: readonly Message[]
  results: readonly Result[]
  cancelRetry: () => void
}

export interface ServerOptions {
  readonly lockService: string
  readonly storage: string
  readonly leaseMs: number
}

export class Server implements Program {
  /** Identifies this process, so that a restarted server does not inherit its old lease. */
  private readonly owner: string
  private readonly lease: LeaderLease
  /** The leader, as far as this server knows. */
  private leader: { readonly term: number; readonly server: string } | undefined
  /** The last ping that was answered. */
  private answered = 0
  /** The term in which this server is leader; undefined while it is not. */
  private term: number | undefined
  private batches = 0
  private queue: Message[] = []
  private batch: Batch | undefined

  constructor(
    private readonly world: World,
    private readonly options: ServerOptions,
  ) {
    this.owner = uniqueName(world)
    this.lease = new LeaderLease(world, options.leaseMs, () => this.stepDown())
    this.ping()
  }

  receive(message: Message): void {
    const { body } = message
    if (body.type === 'pong') this.receivePong(body as unknown as Pong)
    else if (body.type === 'loaded') this.execute(body as unknown as StorageRequest)
    else if (body.type === 'saved') {
      if (this.isCurrentBatch(body)) this.finishBatch()
    } else if (body.type === 'fenced') {
      if (this.isCurrentBatch(body)) this.stepDown()
    } else if (body.type === 'request') this.serve(message)
    else if (body.type === 'acquire' || body.type === 'release') this.forwardToLockService(message)
    else if (body.type === 'answer') {
      const { asker, answer } = body as unknown as ForwardedReply
      this.world.send(asker.client, { ...answer, in_reply_to: asker.id })
    } else if (body.type === 'status') {
      const { term, server } = this.leader ?? {}
      const leads = this.term !== undefined
      reply(this.world, message, { type: 'status_ok', leads, term, leader: server })
    }
  }

  private ping(): void {
    const ping = { type: 'ping', number: this.lease.ping(), owner: this.owner }
    this.world.send(this.options.lockService, ping)
    this.world.after(PING_MS, () => this.ping())
  }

  private receivePong({ number, owner, leader, isRenewed }: Pong): void {
    // A late reply to a ping from before a restart may have a larger number, so check the owner too.
    if (owner !== this.owner || number < this.answered) return
    this.answered = number
    this.leader = leader
    const { term } = leader
    if (leader.owner !== this.owner) this.stepDown()
    else if (isRenewed && this.lease.confirm(number) && this.term !== term) {
      this.stepDown()
      this.term = term
      this.world.log(`leads in term ${term}`)
    }
  }

  private stepDown(): void {
    this.term = undefined
    this.batch?.cancelRetry()
    for (const message of this.batch?.messages ?? []) replyUnknown(this.world, message)
    for (const message of this.queue) redirect(this.world, message, this.leader?.server)
    this.batch = undefined
    this.queue = []
  }

  private serve(message: Message): void {
    if (this.term === undefined) {
      redirect(this.world, message, this.leader?.server)
      return
    }
    this.queue.push(message)
    if (this.batch === undefined) this.startBatch()
  }

  private startBatch(): void {
    if (this.queue.length === 0) return
    const number = ++this.batches
    this.batch = { number, messages: this.queue, results: [], cancelRetry: () => {} }
    this.queue = []
    this.askStorage({ type: 'load', token: this.term!, number })
  }

  private execute({ token, number, state }: StorageRequest): void {
    const { batch } = this
    if (batch === undefined || !this.isCurrentBatch({ token, number }) || batch.results.length > 0) return
    const store = new Store()
    if (state !== null) store.restore(state)
    const requests = batch.messages.map(({ body }) => body.request as Request)
    batch.results = requests.map((request) => store.apply(request))
    if (requests.every(({ command }) => command.f === 'read')) this.finishBatch()
    else this.askStorage({ type: 'save', token, number, state: store.snapshot() })
  }

  private finishBatch(): void {
    const { messages, results, cancelRetry } = this.batch!
    cancelRetry()
    for (const [n, message] of messages.entries()) replyResult(this.world, message, results[n]!)
    this.batch = undefined
    this.startBatch()
  }

  private isCurrentBatch({ token, number }: Readonly<Record<string, unknown>>): boolean {
    return token === this.term && number === this.batch?.number
  }

  /** Retries until the storage answers. */
  private askStorage(body: Body): void {
    this.batch!.cancelRetry()
    this.world.send(this.options.storage, body)
    this.batch!.cancelRetry = this.world.after(RETRY_MS, () => this.askStorage(body))
  }

  private forwardToLockService({ src, body }: Message): void {
    const asker = { client: src, id: body.msg_id! }
    const { msg_id, ...rest } = body
    this.world.send(this.options.lockService, { ...rest, asker })
  }
}
