/** The interfaces between a Raft group and the service that uses it. Raft itself does not interpret commands. */
import type { ElectionOptions } from '../shared/system.ts'
import type { Bug } from './bugs.ts'
import type { Entry, LogSnapshot } from './log.ts'

/** The common fields of the leader's RPCs (figures 2 and 13). `round` numbers the heartbeats, which confirm reads. */
interface LeaderMessage {
  readonly term: number
  readonly round: number
  readonly leaderCommit: number
}

export interface AppendEntries<Command> extends LeaderMessage {
  readonly prevLogIndex: number
  readonly prevLogTerm: number
  readonly entries: readonly Entry<Command>[]
}

export interface InstallSnapshot extends LeaderMessage {
  readonly snapshot: LogSnapshot
}

export type RaftOptions = ElectionOptions<Bug>

/** Exactly one of the two callbacks is called, once. */
export interface Completion<Result> {
  done(result: Result): void
  /** The leader was deposed: the outcome is unknown. */
  lost(): void
}

/**
 * Leader leases (Gray and Cheriton, "Leases", 1989). A server lends its vote to the leader for a limited time. While a
 * majority has lent its votes, no other server can be elected.
 */
export interface VoteLease {
  /** Whether this server may vote. @param released a term whose leader has given up its lease */
  isFree(released: number | undefined): boolean
  /** Lends this server's vote to the leader of a term, from now on. */
  lend(term: number): void
  /** Called on the leader when it starts a round of heartbeats, which asks the followers to lend their votes. */
  startRound(round: number): void
  /** Called on the leader when a majority has answered a round, and has therefore lent its votes. */
  confirmRound(round: number): void
}

/** Is notified when this server gains or loses leadership. */
export interface LeadershipListener {
  readonly lease?: VoteLease
  /** The server is leader and has applied every entry that earlier leaders committed. */
  onLeading?(term: number): void
  /** Its leadership has ended, perhaps before `onLeading` was called. */
  onDeposed?(term: number): void
}
