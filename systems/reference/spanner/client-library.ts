/**
 * Runs transactions on behalf of a server's clients, like the paper's client library (Corbett and others 2012, sections
 * 4.1.4 and 4.2). A read-only transaction reads as of TT.now().latest, without locks. A read-write transaction takes
 * read locks at the group leaders. Its writes are sent with the commit to the leaders of all participating groups, one
 * of which coordinates.
 */
import { type Body, errorCodes, type Message, type World } from '../../../harness/index.ts'
import { refuse, reply, replyUnknown } from '../shared/replies.ts'
import type { LockOwner, LockRequest } from '../shared/transactions/lock-table.ts'
import type { Access, ReadTarget, TransactionRequest, Write } from '../shared/transactions/messages.ts'
import { uniqueName } from '../shared/world.ts'
import type { GroupClient } from './group-client.ts'
import { readLocks } from './group-leader.ts'
import type { GroupRequest, Outcome, ReadAnswer, ReadResult, TransactionPart } from './messages.ts'
import { findGroup } from './placement.ts'
import type { TrueTime } from './true-time.ts'

/** A transaction without requests for this time is forgotten, ms. */
const IDLE_MS = 5000
const SWEEP_MS = 1000
/** A client gets an unknown outcome if its commit takes longer than this, ms. Without faults, commits are faster. */
const COMMIT_MS = 350

/** A transaction's locks in one group, and the term of the leader that granted them. */
interface HeldLocks {
  readonly term: number
  readonly locks: readonly LockRequest[]
}

interface Transaction {
  readonly owner: LockOwner
  readonly access: Access
  /** The timestamp of a read-only transaction. */
  readonly stamp: number
  /** The read locks that the transaction holds, by group. */
  readonly held: Map<string, HeldLocks>
  /** The client's latest commit request. */
  commitRequest: Message | undefined
  /** The reply to the commit request, once the outcome is known. */
  outcome: Body | undefined
  lastRequestAt: number
  /** Functions that cancel the transaction's pending requests. */
  readonly cancels: Set<() => void>
}

export class ClientLibrary {
  private readonly transactions = new Map<string, Transaction>()
  private readonly run: string
  private lastNumber = 0

  constructor(
    private readonly world: World,
    private readonly time: TrueTime,
    private readonly groupClient: GroupClient,
  ) {
    this.run = uniqueName(world)
    this.sweep()
  }

  receive(message: Message): void {
    const request = message.body as TransactionRequest
    if (request.type === 'begin') this.begin(message, request.access)
    else if (request.type === 'read') this.read(message, request.keys)
    else if (request.type === 'scan') this.scan(message, request.partition)
    else if (request.type === 'commit') this.commit(message, request)
    else if (request.type === 'abort') {
      const transaction = this.transactions.get(request.transaction)
      // Once the client has requested the commit, only the coordinator may abort.
      if (transaction !== undefined && transaction.commitRequest === undefined)
        this.abort(transaction, 'the client has given the transaction up')
    }
  }

  private begin(message: Message, access: Access): void {
    const now = this.time.now()
    if (now === undefined) {
      refuse(this.world, message, 'temporarily-unavailable', 'this server does not know the time')
      return
    }
    const name = `${this.run}/${++this.lastNumber}`
    this.transactions.set(name, {
      owner: { name, began: now.latest },
      access,
      stamp: now.latest,
      held: new Map(),
      commitRequest: undefined,
      outcome: undefined,
      lastRequestAt: this.world.steady(),
      cancels: new Set(),
    })
    reply(this.world, message, { type: 'begin_ok', transaction: name })
  }

  private read(message: Message, keys: readonly string[]): void {
    const byGroup = Map.groupBy(keys, findGroup)
    const wanted = [...byGroup].map(([group, own]) => [group, { keys: own }] as const)
    this.readAll(message, wanted, (found) => {
      const values = keys.map((key) => {
        const group = findGroup(key)
        return found.get(group)!.values![byGroup.get(group)!.indexOf(key)]!
      })
      reply(this.world, message, { type: 'read_ok', values })
    })
  }

  private scan(message: Message, partition: string): void {
    const group = findGroup(partition)
    this.readAll(message, [[group, { partition }]], (found) => {
      const rows = found.get(group)!.rows!
      reply(this.world, message, { type: 'scan_ok', rows })
    })
  }

  /** Reads at several groups, and calls back when all have answered. */
  private readAll(
    message: Message,
    wanted: readonly (readonly [group: string, ReadTarget])[],
    then: (found: ReadonlyMap<string, ReadResult>) => void,
  ): void {
    const transaction = this.findOpen(message)
    if (transaction === undefined) return
    const found = new Map<string, ReadResult>()
    for (const [group, one] of wanted)
      this.ask(transaction, group, readRequest(transaction, group, one), (json) => {
        const answer = json as ReadAnswer
        if (answer.aborted !== undefined) this.refuseAborted(transaction, message, answer.aborted)
        else if (this.noteLocks(transaction, group, one, answer.term)) {
          found.set(group, answer.found)
          if (found.size === wanted.length) then(found)
        } else this.refuseAborted(transaction, message, 'its locks were lost with their leader')
      })
  }

  /**
   * Records the read locks that a group has granted. Returns false if the group's leader has changed, which loses
   * earlier locks.
   */
  private noteLocks({ access, held }: Transaction, group: string, wanted: ReadTarget, term: number): boolean {
    if (access === 'read-only') return true
    const before = held.get(group)
    if (before !== undefined && before.term !== term) return false
    held.set(group, { term, locks: [...(before?.locks ?? []), ...readLocks(wanted)] })
    return true
  }

  private commit(message: Message, request: Extract<TransactionRequest, { readonly type: 'commit' }>): void {
    const transaction = this.transactions.get(request.transaction)
    if (transaction === undefined) {
      replyUnknown(this.world, message)
      return
    }
    const { access, held, outcome, commitRequest } = transaction
    transaction.lastRequestAt = this.world.steady()
    transaction.commitRequest = message
    if (outcome !== undefined) reply(this.world, message, outcome)
    else if (access === 'read-only' || held.size + request.writes.length === 0)
      this.end(transaction, { type: 'commit_ok' })
    else {
      if (commitRequest === undefined) this.commitParts(transaction, request.writes)
      this.world.after(COMMIT_MS, () => {
        if (transaction.outcome === undefined && transaction.commitRequest === message)
          replyUnknown(this.world, message)
      })
    }
  }

  private commitParts(transaction: Transaction, writes: readonly Write[]): void {
    const { owner, held } = transaction
    // The first group is the coordinator. Groups with writes come first, so one of them coordinates if there are any.
    const groups = new Set([...writes.map(([key]) => findGroup(key)), ...held.keys()])
    const [coordinator, ...participants] = groups
    for (const group of groups) {
      const { term = null, locks = [] } = held.get(group) ?? {}
      const own = writes.filter(([key]) => findGroup(key) === group)
      const part: TransactionPart = { group, locks, term, writes: own }
      const request = { f: 'commit', owner, part, coordinator: coordinator!, participants } as const
      this.ask(transaction, group, request, (answer) => {
        if (group !== coordinator) return
        const { stamp } = answer as unknown as Outcome
        if (stamp !== null) this.end(transaction, { type: 'commit_ok' })
        else this.abort(transaction, 'the transaction could not be committed')
      })
    }
  }

  private refuseAborted(transaction: Transaction, message: Message, why: string): void {
    if (transaction.commitRequest === undefined) this.abort(transaction, why)
    refuse(this.world, message, 'abort', why)
  }

  private abort(transaction: Transaction, why: string): void {
    const { held, owner } = transaction
    for (const group of held.keys()) this.groupClient.tell(group, { f: 'release', transaction: owner.name })
    this.end(transaction, { type: 'error', code: errorCodes.abort.code, text: why })
  }

  private end(transaction: Transaction, outcome: Body): void {
    for (const cancel of transaction.cancels) cancel()
    transaction.cancels.clear()
    transaction.outcome ??= outcome
    const { commitRequest } = transaction
    if (commitRequest !== undefined) reply(this.world, commitRequest, transaction.outcome)
  }

  /** Looks up the request's transaction. Refuses the request if the transaction has ended or is unknown. */
  private findOpen(message: Message): Transaction | undefined {
    const transaction = this.transactions.get(message.body.transaction as string)
    if (transaction !== undefined && transaction.outcome === undefined) {
      transaction.lastRequestAt = this.world.steady()
      return transaction
    }
    const why = transaction?.outcome?.text ?? 'unknown transaction'
    refuse(this.world, message, 'abort', String(why))
    return undefined
  }

  private ask(
    { cancels }: Transaction,
    group: string,
    request: GroupRequest,
    answered: (answer: unknown) => void,
  ): void {
    const cancel = this.groupClient.ask(group, request, (answer) => {
      cancels.delete(cancel)
      answered(answer)
    })
    cancels.add(cancel)
  }

  private sweep(): void {
    const now = this.world.steady()
    for (const [name, { lastRequestAt, cancels }] of this.transactions) {
      if (now - lastRequestAt <= IDLE_MS) continue
      for (const cancel of cancels) cancel()
      this.transactions.delete(name)
    }
    this.world.after(SWEEP_MS, () => this.sweep())
  }
}

const readRequest = ({ access, owner, stamp, held }: Transaction, group: string, wanted: ReadTarget): GroupRequest =>
  access === 'read-only'
    ? { f: 'snapshot-read', stamp, wanted }
    : { f: 'locking-read', owner, wanted, term: held.get(group)?.term ?? null }
