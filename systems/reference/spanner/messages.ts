/**
 * Requests to a group's leader, and its replies. Any request may arrive twice. A `stamp` is a TrueTime timestamp, ms.
 */
import type { Json } from '../../../harness/index.ts'
import type { LockOwner, LockRequest } from '../shared/transactions/lock-table.ts'
import type { ReadTarget, Write } from '../shared/transactions/messages.ts'

/** A transaction's locks and writes in one group. */
export interface TransactionPart {
  readonly group: string
  /** The read locks in this group. `term` is the term of the leader that granted them; null if nothing was read. */
  readonly locks: readonly LockRequest[]
  readonly term: number | null
  readonly writes: readonly Write[]
}

/** Starts two-phase commit. Sent to the leaders of all participating groups. */
export interface CommitRequest {
  readonly f: 'commit'
  readonly owner: LockOwner
  readonly part: TransactionPart
  readonly coordinator: string
  /** The participating groups other than the coordinator. */
  readonly participants: readonly string[]
}

/**
 * Locks and reads the latest values (section 4.2.1). `term` is the term in which the transaction got its earlier locks.
 */
export interface LockingRead {
  readonly f: 'locking-read'
  readonly owner: LockOwner
  readonly wanted: ReadTarget
  readonly term: number | null
}

/** Reads as of a timestamp, without locks (section 4.1.4). */
export interface SnapshotRead {
  readonly f: 'snapshot-read'
  readonly stamp: number
  readonly wanted: ReadTarget
}

/** A participant's vote: its prepare timestamp, or null to abort. The reply is the outcome. */
export interface Vote {
  readonly f: 'vote'
  readonly transaction: string
  readonly group: string
  readonly stamp: number | null
}

export type GroupRequest =
  | SnapshotRead
  | LockingRead
  | CommitRequest
  | Vote
  /** Releases the locks of a transaction that was abandoned before its commit. */
  | { readonly f: 'release'; readonly transaction: string }

/** The commit timestamp, or null if the transaction aborted. */
export interface Outcome {
  readonly stamp: number | null
}

/** The values of the requested keys, in request order, or the rows of the scanned partition. */
export type ReadResult =
  | { readonly values: readonly Json[]; readonly rows?: never }
  | { readonly values?: never; readonly rows: readonly Write[] }

/** The answer to a read: `aborted` is the reason if the transaction was aborted. */
export type ReadAnswer =
  { readonly found: ReadResult; readonly term: number; readonly aborted?: never } | { readonly aborted: string }
