/**
 * Follows who wants each lock. It finds a lock that stays taken although nobody holds it, and counts the situations
 * that test the rules of locks. O(n).
 *
 * A client that has acquired a lock may renew its lease, so it may hold the lock until it calls `release`. After that
 * call, or after an acquire of unknown outcome, the client is gone, and the lease must end.
 */

import type { Anomaly } from '../../core/checker.ts'
import { FAIL, type History, INFO, NEMESIS, OK } from '../../core/history/history.ts'
import { fieldsOf } from '../../core/js-values.ts'
import { isAnswered } from '../../shared/answered.ts'
import { findClockShiftMs } from '../../shared/clock-shift.ts'
import { formatTime, makeAnomaly } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { explainUnhealedFault, findLastFault } from '../../shared/quiescence.ts'
import type { LockHolding } from './holdings.ts'
import { formatLockName } from './violations.ts'

/**
 * How long a lock may stay taken after its last holder. It is many leases, because servers round leases up, check them
 * rarely, and start them anew after a failover.
 */
export const findExpiryLimitMs = (ttlMs: number): number => Math.max(30_000, 15 * ttlMs)

/** A later takeover does not show that a lease ends. Workers release an abandoned lock themselves after ten leases. */
const MAX_TAKEOVER_LEASES = 8

interface Lock {
  readonly key: number
  /** The processes that have acquired it, and not called `release`. */
  readonly holders: Set<number>
  /** The last two holdings. */
  holdings: readonly LockHolding[]
  /** The completion of the last operation that may have taken or kept the lock, or -1. */
  used: number
  /** Whether that operation left the lock with a client that is gone. */
  isOrphaned: boolean
  /** The invocations of the last acquire that failed since then, and of the last one that was refused. */
  failure?: number | undefined
  refusal?: number | undefined
  /** The longest lease that an acquire has asked for. */
  ttlMs: number
}

export class LockTakeovers {
  /** The acquires that met another holder. */
  contended = 0
  /** The acquires that succeeded after the last holder was gone. */
  takenOver = 0
  private readonly locks = new Map<number, Lock>()

  constructor(
    private readonly history: History,
    held: readonly LockHolding[],
    meter: ResourceMeter,
  ) {
    const { type, process, key } = history.columns
    const holdingAt = new Map(held.map((holding) => [holding.from, holding]))
    for (let end = 0; end < history.length; end++) {
      meter.step()
      if (process[end] === NEMESIS || ![OK, FAIL, INFO].includes(type[end]!)) continue
      this.follow(this.findLock(key[history.columns.partner[end]!]!), end, holdingAt.get(end))
    }
  }

  /** Whether the acquires say how long their leases are. Without a lease, a lock may stay taken for ever. */
  get hasLeases(): boolean {
    return this.history.timed && [...this.locks.values()].some(({ ttlMs }) => ttlMs > 0)
  }

  /**
   * Judges the locks that no acquire got at the end. The verdict is unknown unless the system refused one for long
   * enough.
   */
  judge(): { readonly anomaly?: Anomaly; readonly reason?: string } {
    const { history } = this
    const { time, partner } = history.columns
    if (!this.hasLeases || explainUnhealedFault(history) !== undefined) return {}
    let reason: string | undefined
    for (const lock of this.locks.values()) {
      const { holders, used, failure, refusal, ttlMs } = lock
      if (holders.size > 0 || used < 0 || failure === undefined) continue
      const since = time[Math.max(used, findLastFault(history))]!
      const limitNs = findExpiryLimitMs(ttlMs) * 1e6
      const describe = (at: number): string =>
        `no acquire got ${formatLockName(history, lock)} for ${formatTime(time[at]! - since)} after its last use and the last fault, ` +
        `although its lease is ${ttlMs} ms`
      if (time[failure]! - since < limitNs) continue
      if (refusal !== undefined && time[refusal]! - since >= limitNs + findClockShiftMs(history) * 1e6)
        return {
          anomaly: makeAnomaly(history, 'never-free', describe(refusal), [partner[used]!, refusal]),
        }
      reason ??= describe(failure)
    }
    return reason === undefined ? {} : { reason }
  }

  private findLock(key: number): Lock {
    const lock = this.locks.get(key) ?? {
      key,
      holders: new Set(),
      holdings: [],
      used: -1,
      isOrphaned: false,
      ttlMs: 0,
    }
    this.locks.set(key, lock)
    return lock
  }

  private follow(lock: Lock, end: number, holding: LockHolding | undefined): void {
    const { history } = this
    const { type, process, partner, f, value, time } = history.columns
    const start = partner[end]!
    const isAcquire = history.fs[f[start]!] === 'acquire'
    if (isAcquire) lock.ttlMs = Math.max(lock.ttlMs, Number(fieldsOf(value.at(start)).ttlMs) || 0)
    if (isAcquire && type[end] === FAIL) {
      if (lock.holders.size > 0 || lock.isOrphaned || isAnswered(history, start)) this.contended++
      lock.failure = start
      if (isAnswered(history, start)) lock.refusal = start
      return
    }
    if (holding !== undefined) {
      const isRival = ({ owner, from, until }: LockHolding): boolean =>
        owner !== holding.owner && until > Math.max(from, start)
      if (lock.holdings.some(isRival)) this.contended++
      const waitedMs = (time[end]! - time[lock.used]!) / 1e6
      if (lock.isOrphaned && waitedMs < MAX_TAKEOVER_LEASES * lock.ttlMs) this.takenOver++
      lock.holdings = [...lock.holdings.slice(-1), holding]
    }
    lock.holders[holding === undefined ? 'delete' : 'add'](process[end]!)
    Object.assign(lock, {
      used: end,
      isOrphaned: type[end] === INFO,
      failure: undefined,
      refusal: undefined,
    })
  }
}
