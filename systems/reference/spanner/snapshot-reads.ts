/**
 * Lock-free reads as of a timestamp t (Corbett and others 2012, sections 4.1.3 and 4.1.4). The leader delays a read
 * until its result can no longer change and may be shown. That is the case when t is within the lease, no prepared or
 * committing transaction with a timestamp up to t writes the keys being read (a per-key t_safe, section 4.2.4), and all
 * commits up to t have finished their commit wait. Afterwards the leader assigns only timestamps larger than t.
 *
 * Example: a read of x at 100 waits for a transaction that prepared a write of x at 90. It does not wait for one that
 * prepared at 110, or for one that writes only y.
 */
import { hasWriteTo } from '../shared/transactions/messages.ts'
import type { LeaderContext, Requester } from './leader-context.ts'
import type { Leases } from './leases.ts'
import type { SnapshotRead } from './messages.ts'

/** How often waiting reads are checked, and how long they wait, ms. */
const CHECK_MS = 3
const TIMEOUT_MS = 1000

interface WaitingRead extends SnapshotRead {
  readonly requester: Requester
  readonly since: number
}

export class SnapshotReads {
  private readonly waiting = new Map<string, WaitingRead>()
  private isTimerRunning = false

  constructor(
    private readonly leader: LeaderContext,
    private readonly leases: Leases,
  ) {}

  add(read: SnapshotRead, requester: Requester): void {
    this.waiting.set(requester.key, { requester, since: this.leader.world.steady(), ...read })
    this.answerSafe()
  }

  answerSafe(): void {
    const { world, stamps, tablet, term } = this.leader
    const now = world.steady()
    for (const [key, read] of this.waiting) {
      const { stamp, wanted, requester, since } = read
      const isSafe = this.isSafe(read)
      if (isSafe || now - since > TIMEOUT_MS) this.waiting.delete(key)
      if (!isSafe) continue
      stamps.noteRead(stamp)
      requester.answer(
        tablet.hasSnapshot(stamp)
          ? { found: tablet.read(wanted, stamp), term }
          : { aborted: 'the snapshot is too old' },
      )
    }
    if (this.waiting.size === 0 || this.isTimerRunning) return
    this.isTimerRunning = true
    this.leader.after(CHECK_MS, () => {
      this.isTimerRunning = false
      this.answerSafe()
    })
  }

  private isSafe({ stamp, wanted }: SnapshotRead): boolean {
    const { stamps, tablet } = this.leader
    const prepared = this.leader.has('SP4') ? [] : tablet.allPrepared()
    return (
      this.leases.covers(stamp) &&
      stamps.isVisible(Math.min(stamp, tablet.latestStamp)) &&
      [...stamps.allUnapplied(), ...prepared].every((one) => stamp < one.stamp || !hasWriteTo(one.writes, wanted))
    )
  }
}
