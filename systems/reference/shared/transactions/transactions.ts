/**
 * The client side of transactions. Nothing takes effect before the client requests the commit, so a transaction that
 * ends earlier has definitely failed. Only the coordinator knows the outcome of a commit. A client that gets no reply
 * asks again about the same transaction; if it never gets one, the outcome is indeterminate.
 */
import {
  type Body,
  type ClientContext,
  DefiniteError,
  fullMessageOf,
  type Json,
  type NodeConnection,
  Refused,
} from '../../../../harness/index.ts'
import { throwIfError } from '../connection.ts'
import { type Access, partitionOf, type TransactionRequest, type Write } from './messages.ts'

/** How long a node may take to answer before the client asks again, ms. */
const ANSWER_MS = 400
/** The commit timeout of clients that rerun the whole transaction (seeded bug TX12), ms. */
const RERUN_TIMEOUT_MS = 100
const RETRY_MS = 20
/** The timeout of an `abort` request, ms. It is minimal because the node sends no reply. */
const ABORT_MS = 1

/** The operations available inside a transaction. A transaction reads its own writes. */
export interface Transaction {
  /** The values of the keys, in their order. @throws DefiniteError when the transaction was aborted */
  read(...keys: readonly string[]): Promise<readonly Json[]>
  /** The rows of a partition, by key. @throws DefiniteError when the transaction was aborted */
  scan(partition: string): Promise<ReadonlyMap<string, Json>>
  write(key: string, value: Json): void
}

export type Work<T> = (transaction: Transaction) => Promise<T>

/** What a client does when its commit gets no answer: ask again, or run the whole transaction again. */
export type CommitTimeoutPolicy = 'ask-again' | 'run-again'

/** The transactions of one client, coordinated by its own node. */
export class Transactions {
  private conversation: Promise<NodeConnection> | undefined

  constructor(
    private readonly context: ClientContext,
    private readonly onCommitTimeout: CommitTimeoutPolicy = 'ask-again',
  ) {}

  /**
   * @throws DefiniteError when the transaction was certainly not committed; another error when the outcome is unknown
   */
  async run<T>(access: Access, work: Work<T>, signal: AbortSignal): Promise<T> {
    const begun = await this.ask({ type: 'begin', access }, signal).catch(throwDefinite)
    const transaction = begun.transaction as string
    const open = new OpenTransaction((request) => this.ask(request, signal), transaction)
    let value: T
    try {
      value = await work(open)
    } catch (error) {
      // A failed compare-and-set reports the value that it read, so commit without writes to validate that read.
      if (error instanceof Refused) await this.commit(transaction, [], signal)
      else await this.send({ type: 'abort', transaction }, new AbortController().signal, ABORT_MS).catch(() => {})
      return throwDefinite(error)
    }
    try {
      await this.commit(transaction, [...open.writes], signal)
    } catch (error) {
      const isOver = signal.aborted || error instanceof DefiniteError
      if (this.onCommitTimeout === 'run-again' && !isOver) return this.run(access, work, signal)
      throw error
    }
    return value
  }

  async close(): Promise<void> {
    await (await this.conversation)?.close()
  }

  private async commit(transaction: string, writes: readonly Write[], signal: AbortSignal): Promise<void> {
    const request = { type: 'commit', transaction, writes } as const
    try {
      if (this.onCommitTimeout === 'ask-again') await this.ask(request, signal)
      else throwIfError(await this.send(request, signal, RERUN_TIMEOUT_MS))
    } catch (error) {
      // Without writes, a failed commit is a definite failure: the transaction changed nothing either way.
      if (writes.length === 0) throwDefinite(error)
      throw error
    }
  }

  /** Asks until there is an answer. @throws DefiniteError when the request certainly had no effect */
  private async ask(request: TransactionRequest, signal: AbortSignal): Promise<Body> {
    for (let attempt = 1; ; attempt++) {
      const answer = await this.send(request, signal, ANSWER_MS).catch((error: unknown) => {
        // Only an error on the first attempt is definite. On a retry, an earlier attempt may still take effect.
        if (error instanceof DefiniteError && attempt === 1) throw error
        return undefined
      })
      if (answer !== undefined) return throwIfError(answer)
      if (signal.aborted) throw new Error('no answer in time')
      await this.context.cluster.sleep(RETRY_MS, signal)
    }
  }

  private async send(request: TransactionRequest, signal: AbortSignal, withinMs: number): Promise<Body> {
    const { cluster, node } = this.context
    this.conversation ??= cluster.messages!.open(node.name)
    return (await this.conversation).request(request, signal, withinMs)
  }
}

class OpenTransaction implements Transaction {
  readonly writes = new Map<string, Json>()

  constructor(
    private readonly ask: (request: TransactionRequest) => Promise<Body>,
    private readonly transaction: string,
  ) {}

  async read(...keys: readonly string[]): Promise<readonly Json[]> {
    const { transaction, writes } = this
    const unwritten = keys.filter((key) => !writes.has(key))
    if (unwritten.length === 0) return keys.map((key) => writes.get(key)!)
    const answer = await this.ask({ type: 'read', transaction, keys: unwritten })
    const values = answer.values as readonly Json[]
    return keys.map((key) => writes.get(key) ?? values[unwritten.indexOf(key)] ?? null)
  }

  async scan(partition: string): Promise<ReadonlyMap<string, Json>> {
    const { transaction } = this
    const { rows } = await this.ask({ type: 'scan', transaction, partition })
    const own = [...this.writes].filter(([key]) => partitionOf(key) === partition)
    return new Map([...(rows as readonly Write[]), ...own])
  }

  write(key: string, value: Json): void {
    this.writes.set(key, value)
  }
}

/** Rethrows any error as a DefiniteError. */
const throwDefinite = (error: unknown): never => {
  if (error instanceof DefiniteError) throw error
  throw new DefiniteError(fullMessageOf(error))
}
