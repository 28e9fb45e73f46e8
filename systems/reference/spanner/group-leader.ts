/**
 * A group's leader for one term: locks, timestamps, reads, and two-phase commit (Corbett and others 2012, section 2.1:
 * each leader has a lock table and a transaction manager). This state is kept in memory and discarded when the term
 * ends.
 */
import type { World } from '../../../harness/index.ts'
import type { RaftNode } from '../raft/node.ts'
import { type LockRequest, locksFor } from '../shared/transactions/lock-table.ts'
import type { Bug } from './bugs.ts'
import { Coordinator } from './coordinator.ts'
import type { GroupClient } from './group-client.ts'
import type { LeaderContext, Requester } from './leader-context.ts'
import type { Leases } from './leases.ts'
import { LockManager } from './lock-manager.ts'
import type { GroupRequest, LockingRead, Outcome } from './messages.ts'
import { Participant } from './participant.ts'
import { SnapshotReads } from './snapshot-reads.ts'
import type { Command, Tablet } from './tablet.ts'
import { Timestamps } from './timestamps.ts'
import type { TrueTime } from './true-time.ts'

/** The server's replica of the group. */
export interface LeadingReplica extends Pick<LeaderContext, 'world' | 'group' | 'tablet' | 'groupClient' | 'has'> {
  readonly raft: RaftNode<Command, Outcome>
  readonly leases: Leases
  readonly time: TrueTime
}

const DISJOINT = 'no leader serves after the leader of a later term has'

export class GroupLeader implements LeaderContext {
  readonly world: World
  readonly group: string
  readonly tablet: Tablet
  readonly groupClient: GroupClient
  readonly locks: LockManager
  readonly stamps: Timestamps
  private readonly reads: SnapshotReads
  private readonly coordinator: Coordinator
  private readonly participant: Participant
  private hasEnded = false
  private isAbdicating = false
  readonly has = (bug: Bug): boolean => this.replica.has(bug)

  constructor(
    private readonly replica: LeadingReplica,
    readonly term: number,
  ) {
    const { world, group, tablet, groupClient, time, leases } = replica
    this.world = world
    this.group = group
    this.tablet = tablet
    this.groupClient = groupClient
    this.locks = new LockManager(world, (transaction) => this.participant.wound(transaction))
    this.stamps = new Timestamps(world, time, leases, this.has)
    this.reads = new SnapshotReads(this, leases)
    this.coordinator = new Coordinator(this)
    this.participant = new Participant(this)
    this.participant.start()
  }

  /** Whether this leader holds its lease and is not abdicating. */
  get serves(): boolean {
    return !this.isAbdicating && this.replica.leases.covers(Number.NEGATIVE_INFINITY)
  }

  serve(request: GroupRequest, requester: Requester): void {
    this.world.assert.cluster.atLeast(DISJOINT, this.group, this.term)
    this.world.assert.cluster.raise(DISJOINT, this.group, this.term)
    if (request.f === 'snapshot-read') this.reads.add(request, requester)
    else if (request.f === 'locking-read') this.read(request, requester)
    else if (request.f === 'vote') this.coordinator.vote(request, requester)
    else if (request.f === 'release') this.locks.abort(request.transaction, 'the client has given the transaction up')
    else if (request.coordinator === this.group) this.coordinator.commit(request, requester)
    else this.participant.prepare(request, requester)
  }

  onChange(): void {
    if (!this.hasEnded) this.reads.answerSafe()
  }

  /** Stops serving, and calls back when the next leader may safely take over. */
  abdicate(then: () => void): void {
    this.isAbdicating = true
    this.stamps.close(() => {
      if (!this.hasEnded) then()
    })
  }

  end(): void {
    this.hasEnded = true
    this.locks.close()
    this.participant.close()
  }

  propose(command: Command, done: (outcome: Outcome) => void): void {
    if (!this.hasEnded) this.replica.raft.propose(command, { done, lost: () => {} })
  }

  after(ms: number, callback: () => void): void {
    this.world.after(ms, () => {
      if (!this.hasEnded) callback()
    })
  }

  private read({ owner, wanted, term }: LockingRead, requester: Requester): void {
    const aborted = (why: string): void => requester.answer({ aborted: why })
    const { tablet } = this
    const granted = (): void => requester.answer({ found: tablet.read(wanted), term: this.term })
    if (term !== null && term !== this.term) aborted('its locks were lost with their leader')
    else this.locks.acquire(owner, readLocks(wanted), { granted, aborted })
  }
}

export const readLocks = ({ keys, partition }: LockingRead['wanted']): readonly LockRequest[] =>
  keys === undefined ? [[partition, 'S']] : locksFor(keys, 'S')
