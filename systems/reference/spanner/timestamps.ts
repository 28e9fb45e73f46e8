/**
 * Assigns a leader's timestamps (Corbett and others 2012, sections 4.1.2 and 4.2.1). Each is larger than all that the
 * leader has used, at least TT.now().latest, and within the lease. Earlier leaders' timestamps are smaller, because
 * leases do not overlap and an abdicating leader waits until its largest timestamp has passed.
 *
 * Commit wait hides a commit until its timestamp has certainly passed, so any transaction that starts afterwards gets a
 * larger one. For example, at TT.now() = [100, 110] a commit gets timestamp 110, and is visible once TT.now().earliest
 * exceeds 110. The wait is about as long as the interval is wide.
 */
import type { World } from '../../../harness/index.ts'
import type { Write } from '../shared/transactions/messages.ts'
import type { Bug } from './bugs.ts'
import type { Leases } from './leases.ts'
import type { TrueTime } from './true-time.ts'

/** The smallest difference between two timestamps, ms. */
const STEP_MS = 0.001
/** The longest interval between two clock checks during a wait, ms. */
const CLOCK_CHECK_MS = 10

/** An assigned timestamp with the transaction's writes. If the writes commit, they do so at this timestamp or later. */
export interface AssignedTimestamp {
  readonly stamp: number
  readonly writes: readonly Write[]
}

const EXTERNAL = 'a new timestamp follows every commit that has become visible'

export class Timestamps {
  /** The largest timestamp used: s_max (section 4.1.1). */
  private largest = Number.NEGATIVE_INFINITY
  /** Transaction → its timestamp and writes, until the command that carries them is applied. */
  private readonly unapplied = new Map<string, AssignedTimestamp>()
  private isClosed = false

  constructor(
    private readonly world: World,
    private readonly time: TrueTime,
    private readonly leases: Leases,
    private readonly has: (bug: Bug) => boolean,
  ) {}

  /** Assigns a timestamp of at least `minStamp`. Returns undefined if this leader cannot assign one now. */
  assign(transaction: string, writes: readonly Write[], minStamp = Number.NEGATIVE_INFINITY): number | undefined {
    const now = this.time.now()
    if (now === undefined || this.isClosed) return undefined
    const stamp = Math.max(now.latest, minStamp, this.largest + STEP_MS)
    if (!this.leases.covers(stamp)) return undefined
    this.largest = stamp
    this.unapplied.set(transaction, { stamp, writes })
    this.world.assert.cluster.atLeast(EXTERNAL, '', stamp)
    return stamp
  }

  noteApplied(transaction: string): void {
    this.unapplied.delete(transaction)
  }

  allUnapplied(): readonly AssignedTimestamp[] {
    return [...this.unapplied.values()]
  }

  /** Records a read, so that only larger timestamps are assigned from now on. */
  noteRead(stamp: number): void {
    this.largest = Math.max(this.largest, stamp)
  }

  /** Whether a commit may be seen: only when its timestamp has certainly passed. */
  isVisible(stamp: number): boolean {
    return this.has('SP1') || this.time.after(stamp)
  }

  /** Commit wait (section 4.1.2): calls back when a commit may be seen. */
  commitWait(stamp: number, then: () => void): void {
    if (this.isVisible(stamp)) {
      this.world.assert.cluster.raise(EXTERNAL, '', stamp)
      then()
    } else this.waitFor(stamp, () => this.commitWait(stamp, then))
  }

  /**
   * Assigns no more timestamps, and calls back when all have passed, so that the leader may abdicate (section 4.1.1).
   */
  close(then: () => void): void {
    this.isClosed = true
    if (this.has('SP5') || this.time.after(this.largest)) then()
    else this.waitFor(this.largest, () => this.close(then))
  }

  /**
   * Sleeps until `stamp` should have passed, but at most `CLOCK_CHECK_MS`, because the uncertainty may shrink
   * meanwhile.
   */
  private waitFor(stamp: number, then: () => void): void {
    const now = this.time.now()
    const ms = now === undefined ? CLOCK_CHECK_MS : Math.max(1, stamp - now.earliest)
    this.world.after(Math.min(CLOCK_CHECK_MS, ms), then)
  }
}
