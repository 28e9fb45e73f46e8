/** A shard's requests, log commands and replies. All are plain JSON. */
import type { Json } from '../../../harness/index.ts'
import type { ReadTarget, Write } from '../shared/transactions/messages.ts'

/** A key that was read, and the transaction that wrote the version; null if the key was never written. */
export type ReadVersion = readonly [key: string, writer: string | null]

/** Identifies the transaction that performs a read. */
export interface ReadingTransaction {
  readonly transaction: string
  /** When the transaction began: its coordinator's wall clock, or its snapshot timestamp. */
  readonly began: number
}

/** The part of a transaction at one shard: everything that the shard needs to commit it. */
export interface TransactionPart extends ReadingTransaction {
  /**
   * The lock epoch that the shard gave the transaction with its first lock; 0 without locks. A changed epoch reveals
   * lost locks.
   */
  readonly lockEpoch: number
  readonly reads: readonly ReadVersion[]
  /** The partitions that were scanned, each with the rows that the scan found. */
  readonly scans: readonly (readonly [partition: string, rows: readonly ReadVersion[]])[]
  readonly writes: readonly Write[]
}

export type Outcome =
  /** `at` is the commit timestamp; it is 0 without snapshot isolation. */
  | { readonly kind: 'commit'; readonly at: number }
  | { readonly kind: 'abort' }
  /** The transaction ended long ago, and no node needs its outcome any more. */
  | { readonly kind: 'forgotten' }

interface Ended {
  readonly transaction: string
  readonly outcome: Outcome
}

/**
 * A command in a shard's log. `open` is the number of the coordinator's oldest unfinished transaction; the shard may
 * forget older ones.
 */
export type Command =
  | { readonly f: 'prepare'; readonly part: TransactionPart; readonly open: number }
  /** Proposes an outcome at the transaction's home shard. The first outcome in the log wins. */
  | ({ readonly f: 'decide'; readonly open: number } & Ended)
  /** Tells a participant the outcome. */
  | ({ readonly f: 'finish' } & Ended)
  | { readonly f: 'timestamp' }

export type ShardRequest =
  | Command
  | ({ readonly f: 'fetch'; readonly wanted: ReadTarget } & ReadingTransaction)
  /** Validates the reads of a read-only transaction, and ends the transaction at this shard. */
  | { readonly f: 'confirm'; readonly part: TransactionPart }

export interface Answers {
  readonly prepare: { readonly prepared: boolean }
  readonly decide: { readonly outcome: Outcome }
  readonly finish: Readonly<Record<string, never>>
  readonly timestamp: { readonly time: number }
  /** Null when the transaction was aborted, or its snapshot is too old. */
  readonly fetch: { readonly fetched: FetchResult | null }
  readonly confirm: { readonly isConsistent: boolean }
}

/** The result of a read or a scan: the values, and the transactions that wrote them. */
export interface FetchResult {
  readonly lockEpoch: number
  readonly values: readonly Json[]
  readonly seen: readonly ReadVersion[]
}

export type Answer = Answers[keyof Answers]
export type Result = Answers[Command['f']]
