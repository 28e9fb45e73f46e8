/**
 * Leader leases (Corbett and others 2012, section 4.1.1 and appendix A). With each heartbeat, a server lends its vote
 * to the leader for `LEASE_MS`. The leader counts from the earliest time at which it may have sent the heartbeat, and
 * the voter from the latest time at which it may have received it, so the leases of two leaders never overlap.
 *
 * Example: the leader sends at TrueTime [100, 110] and a voter receives at [105, 120]. The lease ends at 700, and the
 * voter votes for no other server until 720 has certainly passed.
 *
 * Lent votes are kept only in memory, so a restarted server assumes that it has just lent its vote. A leader that
 * abdicates releases the votes of its term.
 */
import type { World } from '../../../harness/index.ts'
import type { VoteLease } from '../raft/interfaces.ts'
import type { Bug } from './bugs.ts'
import type { TrueTime } from './true-time.ts'

export const LEASE_MS = 600
/** How often a server whose TrueTime is unavailable checks again, ms. */
const CHECK_MS = 10
/** A placeholder for the term of a lease that this server may have granted before it restarted. */
const UNKNOWN_TERM = -1

export class Leases implements VoteLease {
  /**
   * When this server may vote for another leader. Undefined if TrueTime was unavailable when it last renewed the lease.
   */
  private freeAt: number | undefined
  private lentTo = UNKNOWN_TERM
  /** For each round of heartbeats, the earliest time at which it may have been sent. */
  private rounds = new Map<number, number>()
  private lastConfirmed = 0
  private leaseEnd = Number.NEGATIVE_INFINITY

  /** @param onExtended is called when this server leads and its lease has been extended */
  constructor(
    private readonly world: World,
    private readonly time: TrueTime,
    private readonly bug: Bug | 'none',
    private readonly onExtended: () => void,
  ) {
    this.awaitTime()
  }

  isFree(released: number | undefined): boolean {
    if (this.bug === 'SP3') return true
    const now = this.time.now()
    if (now === undefined) return false
    this.freeAt ??= now.latest + LEASE_MS
    return this.lentTo === released || now.earliest > this.freeAt
  }

  lend(term: number): void {
    const now = this.time.now()
    this.lentTo = term
    this.freeAt = now && now.latest + LEASE_MS
  }

  private awaitTime(): void {
    const now = this.time.now()
    if (now !== undefined) this.freeAt ??= now.latest + LEASE_MS
    if (this.freeAt === undefined) this.world.after(CHECK_MS, () => this.awaitTime())
  }

  startRound(round: number): void {
    const now = this.time.now()
    if (now !== undefined) this.rounds.set(round, now.earliest)
  }

  confirmRound(round: number): void {
    if (round <= this.lastConfirmed) return
    this.lastConfirmed = round
    const begin = this.rounds.get(round)
    for (const earlier of this.rounds.keys()) if (earlier <= round) this.rounds.delete(earlier)
    if (begin === undefined) return
    this.leaseEnd = Math.max(this.leaseEnd, begin + LEASE_MS)
    this.onExtended()
  }

  /** Drops the lease when this server stops leading. */
  reset(): void {
    this.rounds = new Map()
    this.lastConfirmed = 0
    this.leaseEnd = Number.NEGATIVE_INFINITY
  }

  /** Whether this server holds the lease now, and the lease extends past `time`. */
  covers(time: number): boolean {
    return this.time.before(this.leaseEnd) && time < this.leaseEnd
  }
}
