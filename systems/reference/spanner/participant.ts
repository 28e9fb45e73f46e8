/**
 * A non-coordinating participant of two-phase commit (Corbett and others 2012, section 4.2.1). The group's leader takes
 * the write locks, picks a prepare timestamp, replicates a prepare record, and votes. From then on only the
 * coordinator's decision can end the transaction. After a failover, the new leader votes again to learn that decision.
 */
import type { LockRequest } from '../shared/transactions/lock-table.ts'
import { writeLocks } from './coordinator.ts'
import type { LeaderContext, Requester } from './leader-context.ts'
import type { CommitRequest, Outcome } from './messages.ts'
import type { PreparedTransaction } from './tablet.ts'

/** How long a participant waits for locks, ms. */
const TIMEOUT_MS = 400

interface Preparing {
  requester: Requester
  readonly coordinator: string
  /** Whether the prepare record has been proposed. After that, the participant can no longer refuse. */
  isProposed: boolean
}

export class Participant {
  private readonly preparing = new Map<string, Preparing>()
  private readonly cancels: (() => void)[] = []

  constructor(private readonly leader: LeaderContext) {}

  /** Restores the locks of transactions that earlier leaders have prepared, and votes for them. */
  start(): void {
    const { locks, tablet } = this.leader
    for (const prepared of tablet.allPrepared()) {
      const { owner } = prepared
      locks.acquire(owner, prepared.locks, { granted: () => {}, aborted: () => {} })
      locks.notePrepared(owner.name)
      this.voteFor(prepared)
    }
  }

  close(): void {
    for (const cancel of this.cancels) cancel()
  }

  prepare(commit: CommitRequest, requester: Requester): void {
    const { owner, part } = commit
    const { name } = owner
    const { locks, tablet, term } = this.leader
    const known = this.preparing.get(name)
    if (tablet.isPrepared(name) || tablet.outcomeOf(name) !== undefined) requester.answer({ prepared: true })
    else if (known !== undefined) known.requester = requester
    else {
      this.preparing.set(name, { requester, coordinator: commit.coordinator, isProposed: false })
      const all = [...part.locks, ...writeLocks(commit)]
      const isLocked = part.term === null || (part.term === term && locks.holds(name, part.locks))
      const refuse = (): void => this.refuse(commit)
      this.leader.after(TIMEOUT_MS, refuse)
      if (!isLocked) refuse()
      else locks.acquire(owner, all, { granted: () => this.propose(commit, all), aborted: refuse })
    }
  }

  /**
   * Asks the coordinator to abort a prepared transaction, unless it has already decided. This breaks a possible
   * deadlock: an older transaction waits for this one here, while this one may wait for the older one in another group.
   */
  wound(name: string): void {
    const known = this.preparing.get(name) ?? this.leader.tablet.allPrepared().find(({ owner }) => owner.name === name)
    if (known !== undefined) this.vote(known.coordinator, name, null, () => {})
  }

  private propose(commit: CommitRequest, locks: readonly LockRequest[]): void {
    const { owner, part, coordinator } = commit
    const { stamps } = this.leader
    const { name } = owner
    const preparing = this.preparing.get(name)
    if (preparing === undefined) return
    const stamp = stamps.assign(name, part.writes)
    if (stamp === undefined) {
      this.refuse(commit)
      return
    }
    preparing.isProposed = true
    this.leader.locks.notePrepared(name)
    const prepared: PreparedTransaction = { owner, stamp, coordinator, writes: part.writes, locks }
    this.leader.propose({ f: 'prepare', prepared }, () => {
      stamps.noteApplied(name)
      this.preparing.delete(name)
      preparing.requester.answer({ prepared: true })
      this.voteFor(prepared)
    })
  }

  private refuse({ owner: { name }, coordinator }: CommitRequest): void {
    const preparing = this.preparing.get(name)
    if (preparing === undefined || preparing.isProposed) return
    const why = 'the transaction could not be prepared'
    this.preparing.delete(name)
    this.leader.locks.abort(name, why)
    preparing.requester.answer({ aborted: why })
    this.vote(coordinator, name, null, () => {})
  }

  private voteFor({ owner: { name }, stamp, coordinator }: PreparedTransaction): void {
    const { locks } = this.leader
    this.vote(coordinator, name, stamp, (outcome) =>
      this.leader.propose({ f: 'finish', transaction: name, stamp: outcome.stamp }, () => {
        locks.finish(name)
        this.leader.onChange()
      }),
    )
  }

  private vote(
    coordinator: string,
    transaction: string,
    stamp: number | null,
    decided: (outcome: Outcome) => void,
  ): void {
    const { groupClient, group } = this.leader
    const vote = { f: 'vote', transaction, group, stamp } as const
    const answered = (answer: unknown): void => decided(answer as Outcome)
    this.cancels.push(groupClient.ask(coordinator, vote, answered))
  }
}
