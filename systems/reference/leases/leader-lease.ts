/**
 * The leader's own view of its lease. The leader measures the lease from when it sent the last acknowledged ping. That
 * is before the lock service renewed it, so the lease expires here first (Gray and Cheriton, "Leases", 1989, section
 * 2). For example, a 300 ms lease whose ping was sent at 0 and arrived at 20 ends at 300 here and at 320 at the
 * service.
 *
 * The leader uses only its monotonic clock. A paused leader cannot notice the expiry, so the storage must also check
 * fencing tokens.
 */
import type { World } from '../../../harness/index.ts'

export class LeaderLease {
  /** The last ping whose answer confirmed the lease. */
  private confirmed = 0
  /** The last ping that was sent at least one lease duration ago. */
  private expired = 0
  private last = 0

  constructor(
    private readonly world: World,
    private readonly durationMs: number,
    private readonly onExpired: () => void,
  ) {}

  /** Starts the lease timer for a ping that is about to be sent, and returns the ping's number. */
  ping(): number {
    const number = ++this.last
    this.world.after(this.durationMs, () => {
      this.expired = number
      if (this.confirmed === number) this.onExpired()
    })
    return number
  }

  /** Records a reply that names this server as the leader. @returns false if the reply is too old to renew the lease */
  confirm(number: number): boolean {
    if (number <= this.expired) return false
    this.confirmed = Math.max(this.confirmed, number)
    return true
  }
}
