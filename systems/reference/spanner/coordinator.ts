/**
 * The coordinator of two-phase commit, which is the leader of one of the participating groups (Corbett and others 2012,
 * section 4.2.1). It takes its write locks, collects the votes, picks a commit timestamp no smaller than any prepare
 * timestamp, and replicates its decision. After the commit wait it tells the client and the participants.
 *
 * Because the decision is replicated, participants block only while this group is unavailable. If a vote arrives but the
 * client's commit request does not, the transaction times out and aborts.
 */
import { locksFor } from '../shared/transactions/lock-table.ts'
import type { LeaderContext, Requester } from './leader-context.ts'
import type { Commit, Outcome, Vote } from './messages.ts'

/** How long the coordinator waits for locks and votes, ms. */
const TIMEOUT_MS = 700

interface Coordination {
  readonly transaction: string
  commit: Commit | undefined
  hasLocks: boolean
  isDecided: boolean
  /** Participant → prepare timestamp. */
  readonly votes: Map<string, number>
  readonly askers: Map<string, Requester>
}

export class Coordinator {
  private readonly open = new Map<string, Coordination>()

  constructor(private readonly leader: LeaderContext) {}

  commit(commit: Commit, asker: Requester): void {
    const { part, owner } = commit
    const one = this.findOpen(owner.name, 'client', asker)
    if (one === undefined || one.commit !== undefined) return
    one.commit = commit
    const { locks, term } = this.leader
    const isLocked =
      part.term === null || (part.term === term && locks.holds(owner.name, part.locks))
    const abort = (): void => this.decide(one, null)
    if (!isLocked) abort()
    else
      locks.acquire(owner, writeLocks(commit), {
        granted: () => {
          one.hasLocks = true
          this.commitWhenReady(one)
        },
        aborted: abort,
      })
  }

  vote({ transaction, group, stamp }: Vote, asker: Requester): void {
    const one = this.findOpen(transaction, group, asker)
    if (one === undefined) return
    if (stamp === null) this.decide(one, null)
    else {
      one.votes.set(group, stamp)
      this.commitWhenReady(one)
    }
  }

  /** Returns the transaction's state. If it is already decided, sends the outcome to `asker` and returns undefined. */
  private findOpen(transaction: string, from: string, asker: Requester): Coordination | undefined {
    const outcome = this.leader.tablet.outcomeOf(transaction)
    if (outcome !== undefined) {
      this.whenVisible(outcome, () => asker.answer(outcome))
      return undefined
    }
    const one = this.open.get(transaction) ?? this.start(transaction)
    one.askers.set(from, asker)
    return one
  }

  private start(transaction: string): Coordination {
    const one: Coordination = {
      transaction,
      commit: undefined,
      hasLocks: false,
      isDecided: false,
      votes: new Map(),
      askers: new Map(),
    }
    this.open.set(transaction, one)
    this.leader.after(TIMEOUT_MS, () => this.decide(one, null))
    return one
  }

  private commitWhenReady(one: Coordination): void {
    const { transaction, commit, hasLocks, votes } = one
    if (commit === undefined || !hasLocks || one.isDecided) return
    if (!commit.participants.every((group) => votes.has(group))) return
    const { part } = commit
    const { locks, stamps } = this.leader
    const isLocked = locks.holds(transaction, [...part.locks, ...writeLocks(commit)])
    const least = Math.max(...votes.values())
    const stamp = isLocked ? stamps.assign(transaction, part.writes, least) : undefined
    this.decide(one, stamp ?? null)
  }

  private decide(one: Coordination, stamp: number | null): void {
    if (one.isDecided) return
    one.isDecided = true
    const { transaction, commit } = one
    const { locks, stamps } = this.leader
    if (stamp !== null) locks.notePrepared(transaction)
    const writes = commit?.part.writes ?? []
    this.leader.propose({ f: 'decide', transaction, stamp, writes }, (outcome) => {
      stamps.noteApplied(transaction)
      this.whenVisible(outcome, () => {
        this.open.delete(transaction)
        locks.finish(transaction)
        for (const asker of one.askers.values()) asker.answer(outcome)
        this.leader.onChange()
      })
    })
  }

  private whenVisible({ stamp }: Outcome, then: () => void): void {
    if (stamp === null) then()
    else this.leader.stamps.commitWait(stamp, then)
  }
}

export const writeLocks = ({ part }: Commit): ReturnType<typeof locksFor> =>
  locksFor(
    part.writes.map(([key]) => key),
    'X',
  )
