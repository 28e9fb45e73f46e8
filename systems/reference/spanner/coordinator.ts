/**
 * The coordinator of two-phase commit, which is the leader of one of the participating groups (Corbett and others 2012,
 * section 4.2.1). It takes its write locks, collects the votes, picks a commit timestamp no smaller than any prepare
 * timestamp, and replicates its decision. After the commit wait it tells the client and the participants.
 *
 * Because the decision is replicated, participants block only while this group is unavailable. If a vote arrives but
 * the client's commit request does not, the transaction times out and aborts.
 */
import { locksFor } from '../shared/transactions/lock-table.ts'
import type { LeaderContext, Requester } from './leader-context.ts'
import type { CommitRequest, Outcome, Vote } from './messages.ts'

/** How long the coordinator waits for locks and votes, ms. */
const TIMEOUT_MS = 700

interface Coordination {
  readonly transaction: string
  commit: CommitRequest | undefined
  hasLocks: boolean
  isDecided: boolean
  /** The prepare timestamp of each participant that has voted to commit. */
  readonly votes: Map<string, number>
  readonly requesters: Map<string, Requester>
}

export class Coordinator {
  private readonly open = new Map<string, Coordination>()

  constructor(private readonly leader: LeaderContext) {}

  commit(commit: CommitRequest, requester: Requester): void {
    const { part, owner } = commit
    const coordination = this.findOpen(owner.name, 'client', requester)
    if (coordination === undefined || coordination.commit !== undefined) return
    coordination.commit = commit
    const { locks, term } = this.leader
    const isLocked = part.term === null || (part.term === term && locks.holds(owner.name, part.locks))
    const abort = (): void => this.decide(coordination, null)
    if (!isLocked) abort()
    else
      locks.acquire(owner, writeLocks(commit), {
        granted: () => {
          coordination.hasLocks = true
          this.commitWhenReady(coordination)
        },
        aborted: abort,
      })
  }

  vote({ transaction, group, stamp }: Vote, requester: Requester): void {
    const coordination = this.findOpen(transaction, group, requester)
    if (coordination === undefined) return
    if (stamp === null) this.decide(coordination, null)
    else {
      coordination.votes.set(group, stamp)
      this.commitWhenReady(coordination)
    }
  }

  /** Returns the transaction's state. If it is already decided, sends the outcome to `asker` and returns undefined. */
  private findOpen(transaction: string, from: string, requester: Requester): Coordination | undefined {
    const outcome = this.leader.tablet.outcomeOf(transaction)
    if (outcome !== undefined) {
      this.whenVisible(outcome, () => requester.answer(outcome))
      return undefined
    }
    const coordination = this.open.get(transaction) ?? this.start(transaction)
    coordination.requesters.set(from, requester)
    return coordination
  }

  private start(transaction: string): Coordination {
    const coordination: Coordination = {
      transaction,
      commit: undefined,
      hasLocks: false,
      isDecided: false,
      votes: new Map(),
      requesters: new Map(),
    }
    this.open.set(transaction, coordination)
    this.leader.after(TIMEOUT_MS, () => this.decide(coordination, null))
    return coordination
  }

  private commitWhenReady(coordination: Coordination): void {
    const { transaction, commit, hasLocks, votes } = coordination
    if (commit === undefined || !hasLocks || coordination.isDecided) return
    if (!commit.participants.every((group) => votes.has(group))) return
    const { part } = commit
    const { locks, stamps } = this.leader
    const isLocked = locks.holds(transaction, [...part.locks, ...writeLocks(commit)])
    const minStamp = Math.max(...votes.values())
    const stamp = isLocked ? stamps.assign(transaction, part.writes, minStamp) : undefined
    this.decide(coordination, stamp ?? null)
  }

  private decide(coordination: Coordination, stamp: number | null): void {
    if (coordination.isDecided) return
    coordination.isDecided = true
    const { transaction, commit } = coordination
    const { locks, stamps } = this.leader
    if (stamp !== null) locks.notePrepared(transaction)
    const writes = commit?.part.writes ?? []
    this.leader.propose({ f: 'decide', transaction, stamp, writes }, (outcome) => {
      stamps.noteApplied(transaction)
      this.whenVisible(outcome, () => {
        this.open.delete(transaction)
        locks.finish(transaction)
        for (const requester of coordination.requesters.values()) requester.answer(outcome)
        this.leader.onChange()
      })
    })
  }

  private whenVisible({ stamp }: Outcome, then: () => void): void {
    if (stamp === null) then()
    else this.leader.stamps.commitWait(stamp, then)
  }
}

export const writeLocks = ({ part }: CommitRequest): ReturnType<typeof locksFor> =>
  locksFor(
    part.writes.map(([key]) => key),
    'X',
  )
