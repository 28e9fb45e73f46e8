/**
 * The lock service (Gray and Cheriton, "Leases", 1989; Burrows, "The Chubby Lock Service", 2006). A lease expires only
 * when its time is up on the service's monotonic clock, even if its holder seems to have failed. Leases and their
 * fencing tokens are on disk, but the elapsed time is not, so after a restart every lease runs for its full duration
 * again.
 */
import { type Body, type Message, type Program, refusal, type World } from '../../../harness/index.ts'
import { FailureDetector } from '../shared/failure-detector.ts'
import { reply } from '../shared/replies.ts'
import type { Bug } from './bugs.ts'
import {
  type AcquireRequest,
  LEADER_LOCK,
  LEASE_MS,
  PING_MS,
  type Ping,
  type ReleaseRequest,
  type ReplyAddress,
} from './messages.ts'

/** A server counts as failed after this many ticks without a ping. */
const FAILED_TICKS = 4

const DISJOINT = 'the leases of a lock do not overlap'

interface Lease {
  readonly lock: string
  readonly owner: string
  /** The server that holds the lease, or through which its client connects. */
  readonly server: string
  readonly token: number
  readonly ttlMs: number
}

interface RunningLease {
  readonly lease: Lease
  /** The expiry time by the wall clock. Only LE2 uses it. */
  endsAt: number
  hasExpired: boolean
  cancelExpiry: () => void
}

interface DurableState {
  readonly token: number
  readonly leases: readonly Lease[]
  readonly released: readonly (readonly [lock: string, token: number])[]
}

export class LockService implements Program {
  private lastToken: number
  /** The latest lease of each lock, by lock name. */
  private readonly leases = new Map<string, RunningLease>()
  /**
   * The last released token of each lock. A duplicate release must succeed too, because its reply may reach the client
   * first.
   */
  private readonly released: Map<string, number>
  /** The last durable leader lease. Only this one is announced to servers. */
  private announced: Lease | undefined
  private readonly detector: FailureDetector
  /** Server → the owner name of its current process. */
  private readonly owners = new Map<string, string>()

  constructor(
    private readonly world: World,
    servers: readonly string[],
    private readonly bug: Bug | 'none',
    private readonly leaseMs = LEASE_MS,
  ) {
    this.detector = new FailureDetector(servers, FAILED_TICKS)
    const stored = world.storage.get('leases') as DurableState | undefined
    this.lastToken = stored?.token ?? 0
    this.released = new Map(stored?.released)
    for (const lease of stored?.leases ?? []) this.start(lease)
    world.storage.sync(() => {
      this.announced = this.leases.get(LEADER_LOCK)?.lease
      this.tick()
    })
  }

  receive(message: Message): void {
    const { body, src } = message
    if (body.type === 'ping') this.receivePing(src, body as unknown as Ping)
    else if (body.type === 'acquire') this.acquire(src, message)
    else if (body.type === 'release') this.release(src, message)
    else if (body.type === 'status') reply(this.world, message, { type: 'status_ok', leads: false })
  }

  private start(lease: Lease): void {
    this.leases.get(lease.lock)?.cancelExpiry()
    const running = { lease, endsAt: 0, hasExpired: false, cancelExpiry: () => {} }
    this.leases.set(lease.lock, running)
    this.renew(running)
  }

  private renew(running: RunningLease): void {
    const { ttlMs } = running.lease
    running.cancelExpiry()
    running.endsAt = this.world.now() + ttlMs
    running.cancelExpiry = this.world.after(ttlMs, () => {
      running.hasExpired = true
    })
  }

  private findHeld(lock: string): RunningLease | undefined {
    const running = this.leases.get(lock)
    return running === undefined || this.hasExpired(running) ? undefined : running
  }

  private hasExpired({ lease, endsAt, hasExpired }: RunningLease): boolean {
    if (this.bug === 'LE2') return this.world.now() >= endsAt
    if (this.bug === 'LE3' && !this.detector.isAlive(lease.server)) return true
    return hasExpired
  }

  /** Grants a lease with the next fencing token, and calls back when the lease is durable. */
  private grant(wanted: Omit<Lease, 'token'>, then: (lease: Lease) => void): void {
    const lease = { ...wanted, token: ++this.lastToken }
    this.start(lease)
    this.store()
    const endsAt = this.world.steady() + lease.ttlMs
    this.world.storage.sync(() => {
      this.assertGranted(lease, endsAt)
      then(lease)
    })
  }

  private assertGranted(lease: Lease, endsAt: number): void {
    const { assert, steady } = this.world
    const { lock, owner, token } = lease
    const ms = endsAt - steady()
    assert.cluster.unique('a fencing token is granted once', token, lease)
    assert.sometimes(ms <= 0, 'a lease expires before its grant is durable')
    if (ms > 0 && this.leases.get(lock)?.lease === lease) assert.cluster.exclusive(DISJOINT, lock, owner, ms)
  }

  private store(): void {
    const leases = [...this.leases.values()].map(({ lease }) => lease)
    const stored = {
      token: this.bug === 'LE4' ? 0 : this.lastToken,
      leases: this.bug === 'LE5' ? [] : leases,
      released: [...this.released],
    }
    this.world.storage.put('leases', stored)
  }

  private acquire(server: string, message: Message): void {
    const { asker, lock, owner, ttlMs } = message.body as unknown as AcquireRequest
    const held = this.findHeld(lock)
    if (held !== undefined && held.lease.owner !== owner) {
      const refused = refusal(message, 'temporarily-unavailable', 'another client holds the lock')
      this.answer(server, asker, refused)
    } else
      this.grant({ lock, owner, server, ttlMs }, ({ token }) =>
        this.answer(server, asker, { type: 'acquire_ok', token }),
      )
  }

  /**
   * Releases a lock only if the request has the current lease's token, so a late release cannot free the next holder's
   * lock.
   */
  private release(server: string, message: Message): void {
    const { asker, lock, token } = message.body as unknown as ReleaseRequest
    const confirm = (): void => this.world.storage.sync(() => this.answer(server, asker, { type: 'release_ok' }))
    if (this.released.get(lock) === token) {
      confirm()
      return
    }
    const running = this.leases.get(lock)
    if (running === undefined || (running.lease.token !== token && this.bug !== 'LE6')) {
      const refused = refusal(message, 'precondition-failed', 'the lock is no longer held')
      this.answer(server, asker, refused)
      return
    }
    running.cancelExpiry()
    this.leases.delete(lock)
    this.released.set(lock, token)
    this.world.assert.cluster.exclusive(DISJOINT, lock, running.lease.owner, 0)
    this.store()
    confirm()
  }

  private answer(server: string, asker: ReplyAddress, answer: Body): void {
    this.world.send(server, { type: 'answer', asker, answer })
  }

  private receivePing(server: string, { number, owner }: Ping): void {
    this.detector.heartbeat(server)
    this.owners.set(server, owner)
    const leader = this.findHeld(LEADER_LOCK)
    if (leader?.lease.owner === owner) this.renew(leader)
    if (this.announced === undefined) return
    const { token: term, ...holder } = this.announced
    const announced = { term, owner: holder.owner, server: holder.server }
    const isRenewed = leader?.lease.token === term && holder.owner === owner
    this.world.send(server, { type: 'pong', number, owner, leader: announced, isRenewed })
  }

  private tick(): void {
    this.detector.tick()
    if (this.findHeld(LEADER_LOCK) === undefined) this.electLeader()
    this.world.after(PING_MS, () => this.tick())
  }

  /** Gives the leader's lease to a live server, if possible not to the last leader. */
  private electLeader(): void {
    const last = this.leases.get(LEADER_LOCK)?.lease.server
    const alive = this.detector.alive().filter((name) => this.owners.has(name))
    const server = alive.find((name) => name !== last) ?? alive[0]
    if (server === undefined) return
    const owner = this.owners.get(server)!
    this.grant({ lock: LEADER_LOCK, owner, server, ttlMs: this.leaseMs }, (lease) => {
      // When a slow disk recovers, an earlier grant may become durable after a later one.
      if (lease.token > (this.announced?.token ?? 0)) this.announced = lease
    })
  }
}
