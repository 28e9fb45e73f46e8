/**
 * A leader's in-memory locks for read-write transactions (Corbett and others 2012, section 4.2.1). Conflicts are
 * resolved by wound-wait: a younger transaction waits for an older one, and an older one aborts a younger one unless
 * that is prepared. A transaction is also aborted if its client is silent for too long.
 */
import type { World } from '../../../harness/index.ts'
import { type LockEffects, type LockOwner, type LockRequest, LockTable } from '../shared/transactions/lock-table.ts'
import { removeMatching } from '../shared/world.ts'

/** A client that is silent for this long is presumed dead, ms. */
const IDLE_MS = 2500
const SWEEP_MS = 500

/** Callbacks for the outcome of a lock request. Exactly one of them is called, once. */
export interface LockCallbacks {
  readonly granted: () => void
  /** Called with the reason if the transaction is aborted instead. */
  readonly aborted: (why: string) => void
}

interface Waiting extends LockCallbacks {
  readonly owner: string
  readonly locks: readonly LockRequest[]
}

export class LockManager {
  private readonly table = new LockTable()
  private readonly prepared = new Set<string>()
  /** The reason why each ended transaction ended. */
  private readonly ended = new Map<string, string>()
  /** Transaction → when it last requested locks, by the monotonic clock. */
  private readonly lastAsked = new Map<string, number>()
  private readonly waiting: Waiting[] = []
  private isClosed = false

  /** @param woundPrepared is called with each prepared transaction that blocks an older one */
  constructor(
    private readonly world: World,
    private readonly woundPrepared: (transaction: string) => void,
  ) {
    this.sweep()
  }

  /** Forgets all waiting transactions. */
  close(): void {
    this.isClosed = true
    this.waiting.length = 0
  }

  /** Calls back when a transaction has all these locks, or is aborted. */
  acquire(owner: LockOwner, locks: readonly LockRequest[], callbacks: LockCallbacks): void {
    const { name } = owner
    const why = this.ended.get(name)
    if (why !== undefined) {
      callbacks.aborted(why)
      return
    }
    this.lastAsked.set(name, this.world.steady())
    this.waiting.push({ owner: name, locks, ...callbacks })
    for (const [lock, mode] of locks) this.abortWounded(this.table.claim({ owner, lock, mode }))
    this.grantWaiting()
  }

  holds(owner: string, locks: readonly LockRequest[]): boolean {
    return locks.every(([lock, mode]) => this.table.holds(owner, lock, mode))
  }

  /** Marks a transaction as prepared. From now on only `finish` releases its locks. */
  notePrepared(owner: string): void {
    this.prepared.add(owner)
    this.table.pin(owner)
  }

  /** Releases the locks of a transaction whose outcome is known. */
  finish(owner: string): void {
    this.prepared.delete(owner)
    this.abort(owner, 'the transaction has ended')
  }

  /** Aborts a transaction, unless it is prepared. */
  abort(owner: string, why: string): void {
    if (this.prepared.has(owner)) return
    this.abortWounded(this.table.release(owner))
    this.end(owner, why)
    this.grantWaiting()
  }

  private abortWounded({ wounded, prepared }: LockEffects): void {
    for (const name of prepared) this.woundPrepared(name)
    for (const name of wounded) this.end(name, 'wounded by an older transaction')
  }

  private end(owner: string, why: string): void {
    this.ended.set(owner, why)
    this.lastAsked.delete(owner)
    for (const { aborted } of removeMatching(this.waiting, (one) => one.owner === owner)) aborted(why)
  }

  /** Grants one request at a time, because each callback may change the locks. */
  private grantWaiting(): void {
    for (;;) {
      const next = this.waiting.findIndex(({ owner, locks }) => this.holds(owner, locks))
      if (next < 0) return
      this.waiting.splice(next, 1)[0]!.granted()
    }
  }

  private sweep(): void {
    if (this.isClosed) return
    const now = this.world.steady()
    for (const [owner, at] of this.lastAsked)
      if (now - at > IDLE_MS) this.abort(owner, 'the client was silent for too long')
    this.world.after(SWEEP_MS, () => this.sweep())
  }
}
