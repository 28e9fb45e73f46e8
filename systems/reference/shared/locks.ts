/**
 * Replicated locks as a deterministic state machine. Each lock has a queue: the first client holds the lock and the
 * others wait. A client numbers its attempts and polls with the same number until it gets the lock or gives up. Once an
 * attempt is released or abandoned, a late duplicate of it acquires nothing. The fencing token is the index of the
 * request that caused the grant (Kleppmann, "How to do distributed locking", 2016).
 *
 * Example: request 1, a's acquire, returns token 1. Request 2, b's acquire, returns null. Request 3, a's release,
 * passes the lock to b, whose next poll returns token 3.
 */

import type { World } from '../../../harness/index.ts'
import { type Command, type Request, type Result, Store } from './store.ts'

export type LockCommand =
  /** Returns the fencing token, or null while another client holds the lock. */
  | {
      readonly f: 'acquire'
      readonly key: string
      readonly attempt: number
      readonly ttlMs: number
    }
  | { readonly f: 'release'; readonly key: string; readonly attempt: number }
  /** Revokes the lock, unless the holder has renewed it since the request with index `toldAt`. */
  | {
      readonly f: 'expire'
      readonly key: string
      readonly attempt: number
      readonly toldAt: number
    }

/** A client that holds a lock or waits for it. Its attempts are numbered. */
export interface Claimant {
  readonly client: string
  readonly attempt: number
  readonly ttlMs: number
  /** The index of the last acquire request that returned the token to this client; 0 if none has yet. */
  readonly toldAt: number
  /** Index of the client's last request. */
  readonly askedAt: number
}

interface Lock {
  /** The fencing token of the last grant. */
  readonly token: number
  /** The first client holds the lock; the others wait. */
  readonly queue: readonly Claimant[]
}

/** The inputs, besides the request itself, that determine a request's outcome. */
export interface ApplyContext {
  /** The request's index in the order of all requests. */
  readonly index: number
  /** In [0, 1): selects the waiting client that gets a released lock; 0 selects the first. */
  readonly choice: number
}

const FREE: Lock = { token: 0, queue: [] }

export class Locks {
  private locks = new Map<string, Lock>()
  /** For each client, the number of its last attempt that was released, abandoned or expired. */
  private ended = new Map<string, number>()

  apply(client: string, command: LockCommand, position: ApplyContext): Result {
    if (command.f === 'acquire') return { value: this.acquire(client, command, position) }
    if (command.f === 'release') this.end(command.key, client, command.attempt, position)
    else this.expire(client, command, position)
    return { value: null }
  }

  holders(): readonly (Claimant & { readonly key: string })[] {
    return [...this.locks].flatMap(([key, { queue }]) => queue.slice(0, 1).map((holder) => ({ key, ...holder })))
  }

  snapshot() {
    return { locks: [...this.locks], ended: [...this.ended] }
  }

  restore({ locks, ended }: ReturnType<Locks['snapshot']>): void {
    this.locks = new Map(locks)
    this.ended = new Map(ended)
  }

  private acquire(
    client: string,
    { key, attempt, ttlMs }: Extract<LockCommand, { readonly f: 'acquire' }>,
    position: ApplyContext,
  ): number | null {
    if (attempt <= (this.ended.get(client) ?? 0)) return null
    this.end(key, client, attempt - 1, position)
    const { index } = position
    const { token, queue } = this.locks.get(key) ?? FREE
    const [first, ...rest] = queue
    if (first === undefined || first.client === client) {
      const holder = { client, attempt, ttlMs, toldAt: index, askedAt: index }
      const ownToken = first === undefined ? index : token
      this.locks.set(key, { token: ownToken, queue: [holder, ...rest] })
      return ownToken
    }
    const waiter = { client, attempt, ttlMs, toldAt: 0, askedAt: index }
    const isWaiting = rest.some((one) => one.client === client)
    const updated = queue.map((one) => (one.client === client ? waiter : one))
    this.locks.set(key, { token, queue: isWaiting ? updated : [...queue, waiter] })
    return null
  }

  private expire(
    client: string,
    { key, attempt, toldAt }: Extract<LockCommand, { readonly f: 'expire' }>,
    position: ApplyContext,
  ): void {
    const { token, queue } = this.locks.get(key) ?? FREE
    const [holder, ...rest] = queue
    if (holder?.client !== client || holder.toldAt !== toldAt) return
    // If the holder never polled for its grant, also drop the waiters that have not polled since that grant.
    const alive = toldAt > 0 ? rest : rest.filter(({ askedAt }) => askedAt > token)
    this.locks.set(key, { token, queue: [holder, ...alive] })
    this.end(key, client, attempt, position)
  }

  /** Ends a client's attempts up to `attempt`. */
  private end(key: string, client: string, attempt: number, { index, choice }: ApplyContext): void {
    this.ended.set(client, Math.max(attempt, this.ended.get(client) ?? 0))
    const { token, queue } = this.locks.get(key) ?? FREE
    const rest = queue.filter((one) => one.client !== client || one.attempt > attempt)
    if (rest.length === queue.length) return
    const isFree = rest[0] !== queue[0]
    if (!isFree || rest.length === 0) {
      this.locks.set(key, { token, queue: rest })
      return
    }
    const [next] = rest.splice(Math.floor(choice * rest.length), 1)
    this.locks.set(key, { token: index, queue: [next!, ...rest] })
  }
}

export type LockOrStoreRequest = Request<Command | LockCommand>

/** The key-value store together with locks, as one state machine. */
export class StoreWithLocks {
  private readonly store = new Store()
  private readonly locks = new Locks()
  private applied = 0

  apply({ client, number, command }: LockOrStoreRequest, choice = 0): Result {
    const index = ++this.applied
    return command.f === 'acquire' || command.f === 'release' || command.f === 'expire'
      ? this.locks.apply(client, command, { index, choice })
      : this.store.apply({ client, number, command })
  }

  holders(): ReturnType<Locks['holders']> {
    return this.locks.holders()
  }

  snapshot() {
    const { store, locks, applied } = this
    return { store: store.snapshot(), locks: locks.snapshot(), applied }
  }

  restore(snapshot: unknown): void {
    const { store, locks, applied } = snapshot as ReturnType<StoreWithLocks['snapshot']>
    this.applied = applied
    this.store.restore(store)
    this.locks.restore(locks)
  }
}

/** How soon a waiting client must poll after the lock has passed to it, ms. */
const GRANT_POLL_MS = 300

/**
 * Revokes locks whose lease has run out, because the holder may have crashed. A node that has seen a client hold a lock
 * for its TTL proposes an `expire` request, which is ordered like any other. The timer uses the monotonic clock and
 * starts when the node applies the grant, which is after the client asked, so a lease never ends early, whatever the
 * wall clocks show. A waiter that does not poll for its grant within `GRANT_POLL_MS` loses its turn.
 */
export class LockLeases {
  /** Grants whose lease timer is running. */
  private readonly running = new Set<string>()

  /** @param propose submits a request to the total order */
  constructor(
    private readonly world: World,
    private readonly machine: StoreWithLocks,
    private readonly propose: (request: LockOrStoreRequest) => void,
  ) {}

  /** Starts a lease timer for every new or renewed grant. Call it after each request. */
  startLeases(): void {
    for (const { key, ...holder } of this.machine.holders()) {
      const name = grantName(holder)
      if (this.running.has(name)) continue
      this.running.add(name)
      const { client, attempt, ttlMs, toldAt } = holder
      this.world.after(toldAt > 0 ? ttlMs : GRANT_POLL_MS, () => {
        this.running.delete(name)
        const isHeld = this.machine.holders().some((one) => grantName(one) === name)
        // The request needs no sequence number, because the lock state machine detects duplicates by attempt number.
        if (isHeld) this.propose({ client, number: 0, command: { f: 'expire', key, attempt, toldAt } })
      })
    }
  }
}

const grantName = ({ client, attempt, toldAt }: Claimant): string => `${client}/${attempt}/${toldAt}`
