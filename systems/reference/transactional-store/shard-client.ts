/**
 * Sends requests to shards, and resends each until it is answered or cancelled. A request goes to the node that last
 * served the shard; any other node redirects it.
 */
import type { Body, Message, World } from '../../../harness/index.ts'
import { randomRequestId } from '../shared/world.ts'
import type { Answer, Answers, ShardRequest } from './commands.ts'

/** Exponential backoff: the retry interval starts at `first` and doubles up to `last`, ms. */
const RETRY_MS = { first: 40, last: 320 }
/** Once the retry interval reaches this, the request moves on to the next replica, ms. */
const SILENT_MS = 150
/** The pause after a redirect, since the shard may have no leader at the moment, ms. */
const REDIRECT_MS = 20

interface PendingRequest {
  readonly shard: string
  readonly question: ShardRequest
  readonly answered: (answer: Answer) => void
  /** The node that was asked last. */
  node: string
  retryMs: number
  cancelRetry: () => void
}

export class ShardClient {
  private readonly open = new Map<number, PendingRequest>()
  /** For each shard, the node that is believed to serve it. */
  private readonly servers = new Map<string, string>()
  private lastCall: number

  /** @param replicas shard → the nodes that may serve it */
  constructor(
    private readonly world: World,
    private readonly replicas: ReadonlyMap<string, readonly string[]>,
  ) {
    this.lastCall = randomRequestId(world)
  }

  /** @returns a function that cancels the request */
  ask<Q extends ShardRequest>(shard: string, question: Q, answered: (answer: Answers[Q['f']]) => void): () => void {
    const call = ++this.lastCall
    this.open.set(call, {
      shard,
      question,
      node: this.serverOf(shard),
      retryMs: RETRY_MS.first,
      answered: answered as PendingRequest['answered'],
      cancelRetry: () => {},
    })
    this.send(call)
    return () => this.end(call)
  }

  /** Tells a shard to end a transaction that is not prepared. The shard sends no reply. */
  release(shard: string, transaction: string): void {
    this.world.send(this.serverOf(shard), { type: 'release', shard, transaction })
  }

  /** Handles a message of type `answer` or `redirect`. */
  receive({ src, body }: Message): void {
    const call = body.call as number
    const open = this.open.get(call)
    if (open === undefined) return
    if (body.type === 'answer') {
      this.servers.set(open.shard, src)
      this.end(call)
      open.answered(body.answer as Answer)
    } else if (src === open.node) {
      if (typeof body.server === 'string') this.servers.set(open.shard, body.server)
      else this.tryNextReplica(open)
      this.sendAfter(REDIRECT_MS, call, open)
    }
  }

  private serverOf(shard: string): string {
    return this.servers.get(shard) ?? this.replicas.get(shard)![0]!
  }

  private send(call: number): void {
    const open = this.open.get(call)!
    const { shard, question, retryMs } = open
    open.node = this.serverOf(shard)
    const message: Body = { type: 'ask', call, shard, question }
    this.world.send(open.node, message)
    this.sendAfter(retryMs, call, open, () => {
      if (retryMs >= SILENT_MS) this.tryNextReplica(open)
      open.retryMs = Math.min(2 * retryMs, RETRY_MS.last)
    })
  }

  private sendAfter(ms: number, call: number, open: PendingRequest, before = (): void => {}): void {
    open.cancelRetry()
    open.cancelRetry = this.world.after(ms, () => {
      before()
      this.send(call)
    })
  }

  /** Moves on to the next replica, unless another request has already changed the target. */
  private tryNextReplica({ shard, node }: PendingRequest): void {
    const replicas = this.replicas.get(shard)!
    if (this.serverOf(shard) === node)
      this.servers.set(shard, replicas[(replicas.indexOf(node) + 1) % replicas.length]!)
  }

  private end(call: number): void {
    this.open.get(call)?.cancelRetry()
    this.open.delete(call)
  }
}
