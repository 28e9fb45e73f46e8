/**
 * Coordinates the transactions of a node's clients: it begins them, performs their reads, tracks their read sets, and
 * runs their commits. This state is only in memory. A transaction that its coordinator has forgotten is aborted, unless
 * its home shard (see placement.ts) has logged another outcome.
 */
import type { Json, Message } from '../../../harness/index.ts'
import { refuse, reply, replyUnknown } from '../shared/replies.ts'
import type { ReadTarget, TransactionRequest, Write } from '../shared/transactions/messages.ts'
import { uniqueName } from '../shared/world.ts'
import type { FetchResult, Outcome, TransactionPart } from './commands.ts'
import { ReadSet } from './footprint.ts'
import { findShard, getCoordinatorId, getHomeShard, getTransactionNumber, transactionName } from './placement.ts'
import { type CommitOptions, TwoPhaseCommit } from './two-phase-commit.ts'

const TICK_MS = 100
/** A client that is silent for this many ticks is presumed dead. */
const IDLE_TICKS = 30
/** How many outcomes are remembered for clients that ask again. */
const KEPT_OUTCOMES = 1000
/** How long a client waits before it asks again, ms. */
const CLIENT_MS = 400
const ABORT: Outcome = { kind: 'abort' }
const COMMIT: Outcome = { kind: 'commit', at: 0 }

type Request = Exclude<TransactionRequest, { readonly type: 'begin' }>

export interface CoordinatorOptions extends Pick<CommitOptions, 'world' | 'shards' | 'has'> {
  /** The shard that acts as timestamp oracle for snapshots and commits; undefined without snapshot isolation. */
  readonly clock: string | undefined
}

interface OpenTransaction {
  readonly name: string
  readonly began: number
  readonly readSet: ReadSet
  /** Functions that cancel the transaction's pending requests to shards. */
  readonly cancels: Set<() => void>
  /** Commit requests that wait for the outcome. */
  readonly waiting: Message[]
  /** Aborts the commit; undefined until the commit has begun. */
  abort: (() => void) | undefined
  idleTicks: number
}

export class ClientCoordinator {
  private readonly name: string
  private readonly open = new Map<string, OpenTransaction>()
  /** The numbers of this coordinator's transactions that some participant has not finished yet, in ascending order. */
  private readonly unfinished = new Set<number>()
  private readonly outcomes = new Map<string, Outcome>()
  private lastNumber = 0

  constructor(private readonly options: CoordinatorOptions) {
    this.name = uniqueName(options.world)
    this.tick()
  }

  receive(message: Message): void {
    const request = message.body as TransactionRequest
    if (request.type === 'begin') {
      this.begin(message)
      return
    }
    const open = this.open.get(request.transaction)
    if (open === undefined) {
      this.answerEnded(message, request)
      return
    }
    open.idleTicks = 0
    if (request.type === 'commit') this.commit(message, open, request.writes)
    // Any other request after the commit has begun is a late duplicate.
    else if (open.abort !== undefined) return
    else if (request.type === 'read') this.read(message, open, request.keys)
    else if (request.type === 'scan') this.scan(message, open, request.partition)
    else this.end(open, ABORT)
  }

  /** Aborts a prepared transaction that blocks an older one, if that is still possible. */
  wound(transaction: string): void {
    this.open.get(transaction)?.abort?.()
  }

  private begin(message: Message): void {
    const { world, shards, clock } = this.options
    const start = (began: number): void => {
      const number = ++this.lastNumber
      const name = transactionName(this.name, number)
      this.unfinished.add(number)
      this.open.set(name, {
        name,
        began,
        readSet: new ReadSet(),
        cancels: new Set(),
        waiting: [],
        abort: undefined,
        idleTicks: 0,
      })
      reply(world, message, { type: 'begin_ok', transaction: name })
    }
    if (clock === undefined) start(world.now())
    else this.cancelLater(shards.ask(clock, { f: 'timestamp' }, ({ time }) => start(time)))
  }

  private read(message: Message, open: OpenTransaction, keys: readonly string[]): void {
    const byShard = Map.groupBy(keys, (key) => this.findShard(key))
    const found = new Map<string, Json>()
    let missing = byShard.size
    for (const [shard, own] of byShard)
      this.fetch(message, open, shard, { keys: own }, ({ values, seen }) => {
        for (const [n, [key]] of seen.entries()) found.set(key, values[n]!)
        if (--missing > 0) return
        const all = keys.map((key) => found.get(key)!)
        reply(this.options.world, message, { type: 'read_ok', values: all })
      })
  }

  private scan(message: Message, open: OpenTransaction, partition: string): void {
    this.fetch(message, open, this.findShard(partition), { partition }, ({ values, seen }) => {
      const rows = seen.map(([key], n) => [key, values[n]!])
      reply(this.options.world, message, { type: 'scan_ok', rows })
    })
  }

  private fetch(
    message: Message,
    open: OpenTransaction,
    shard: string,
    wanted: ReadTarget,
    then: (fetched: FetchResult) => void,
  ): void {
    const { name: transaction, began, cancels, readSet } = open
    const question = { f: 'fetch', transaction, began, wanted } as const
    const cancel = this.options.shards.ask(shard, question, ({ fetched }) => {
      cancels.delete(cancel)
      if (fetched !== null && readSet.add(shard, wanted, fetched)) {
        then(fetched)
        return
      }
      this.end(open, ABORT)
      this.replyOutcome(message, ABORT)
    })
    cancels.add(cancel)
  }

  private findShard(key: string): string {
    return findShard(this.options.world.nodes, key)
  }

  private commit(message: Message, open: OpenTransaction, writes: readonly Write[]): void {
    open.waiting.push(message)
    if (open.abort !== undefined) return
    for (const cancel of open.cancels) cancel()
    if (writes.length === 0) {
      this.confirmReads(open)
      return
    }
    const { world, shards, has, clock } = this.options
    const commit = new TwoPhaseCommit({
      world,
      shards,
      has,
      clock,
      transaction: open.name,
      parts: this.partsOf(open, writes),
      open: () => this.unfinished.values().next().value ?? this.lastNumber + 1,
      onDecided: (outcome) => this.noteOutcome(open, outcome),
      onEnded: () => void this.unfinished.delete(getTransactionNumber(open.name)),
    })
    open.abort = () => commit.abort()
    commit.start()
  }

  /**
   * Splits a transaction into one part per participating shard. Under snapshot isolation, only shards with writes
   * participate.
   */
  private partsOf(open: OpenTransaction, writes: readonly Write[]): ReadonlyMap<string, TransactionPart> {
    const written = writes.map(([key]) => this.findShard(key))
    const read = this.options.clock === undefined ? open.readSet.shards : []
    const parts = [...new Set([...read, ...written])].map((shard) => {
      const own = writes.filter(([key]) => this.findShard(key) === shard)
      return [shard, open.readSet.partAt(shard, open, own)] as const
    })
    return new Map(parts)
  }

  /**
   * Commits a read-only transaction if all its reads were valid at a single point in time. Snapshot reads need no
   * check.
   */
  private confirmReads(open: OpenTransaction): void {
    const { shards, clock } = this.options
    const unconfirmed = new Set(clock === undefined ? open.readSet.shards : [])
    open.abort = () => this.end(open, ABORT)
    if (unconfirmed.size === 0) this.end(open, COMMIT)
    for (const shard of unconfirmed) {
      const part = open.readSet.partAt(shard, open, [])
      const cancel = shards.ask(shard, { f: 'confirm', part }, ({ isConsistent }) => {
        unconfirmed.delete(shard)
        if (!isConsistent) this.end(open, ABORT)
        else if (unconfirmed.size === 0) this.end(open, COMMIT)
      })
      open.cancels.add(cancel)
    }
  }

  /** Ends a transaction that no shard has prepared. */
  private end(open: OpenTransaction, outcome: Outcome): void {
    if (!this.open.has(open.name)) return
    for (const cancel of open.cancels) cancel()
    for (const shard of open.readSet.shards) this.options.shards.release(shard, open.name)
    this.unfinished.delete(getTransactionNumber(open.name))
    this.noteOutcome(open, outcome)
  }

  private noteOutcome({ name, waiting }: OpenTransaction, outcome: Outcome): void {
    this.open.delete(name)
    this.outcomes.set(name, outcome)
    if (this.outcomes.size > KEPT_OUTCOMES) this.outcomes.delete(this.outcomes.keys().next().value!)
    for (const message of waiting) this.replyOutcome(message, outcome)
  }

  private replyOutcome(message: Message, { kind }: Outcome): void {
    const { world } = this.options
    if (kind === 'commit') reply(world, message, { type: 'commit_ok' })
    else if (kind === 'abort') refuse(world, message, 'abort', 'the transaction was aborted')
    else replyUnknown(world, message)
  }

  /** Answers a request for a transaction that has ended, or that belongs to an earlier run of this node. */
  private answerEnded(message: Message, { type, transaction }: Request): void {
    if (type === 'read' || type === 'scan') this.replyOutcome(message, ABORT)
    if (type !== 'commit') return
    if (getCoordinatorId(transaction) === this.name) {
      this.replyOutcome(message, this.outcomes.get(transaction) ?? { kind: 'forgotten' })
      return
    }
    // The transaction began before this node restarted. Propose an abort at its home shard, which returns any outcome
    // logged earlier.
    const question = { f: 'decide', transaction, outcome: ABORT, open: 0 } as const
    const { shards } = this.options
    this.cancelLater(
      shards.ask(getHomeShard(transaction), question, ({ outcome }) => this.replyOutcome(message, outcome)),
    )
  }

  /** Cancels a request to a shard after `CLIENT_MS`, when the client will have retried anyway. */
  private cancelLater(cancel: () => void): void {
    this.options.world.after(CLIENT_MS, cancel)
  }

  private tick(): void {
    this.options.world.after(TICK_MS, () => this.tick())
    for (const open of [...this.open.values()])
      if (open.abort === undefined && ++open.idleTicks > IDLE_TICKS) this.end(open, ABORT)
  }
}
