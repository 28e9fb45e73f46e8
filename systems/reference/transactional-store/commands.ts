/** A shard's requests, log commands and replies. All are plain JSON. */
import type { Json } from '../../../harness/index.ts'
import type { ReadTarget, Write } from '../shared/transactions/messages.ts'

/** A key that was read, and the transaction that wrote the version; null if the key was never written. */
export type ReadVersion = readonly [key: string, writer: string | null]

/** A transaction that reads. */
export interface Reader {
  readonly transaction: string
  /** When the transaction began: its coordinator's wall clock, or its snapshot timestamp. */
  readonly began: number
}

/** The part of a transaction at one shard: everything that the shard needs to commit it. */
export interface Part extends Reader {
  /** The epoch in which the transaction got its locks; 0 if it has none. */
  readonly lockEpoch: number
  readonly reads: readonly ReadVersion[]
  /** The partitions that were scanned, each with the rows that the scan found. */
  readonly scans: readonly (readonly [partition: string, rows: readonly ReadVersion[]])[]
  readonly writes: readonly Write[]
}

export type Outcome =
  /** `at` is the timestamp of its versions; 0 without snapshots. */
  | { readonly kind: 'commit'; readonly at: number }
  | { readonly kind: 'abort' }
  /** The transaction ended long ago, and no node needs its outcome any more. */
  | { readonly kind: 'forgotten' }

interface Ended {
  readonly transaction: string
  readonly outcome: Outcome
}

/** `open` is the number of the coordinator's oldest transaction that has not yet ended on all nodes. */
export type Command =
  | { readonly f: 'prepare'; readonly part: Part; readonly open: number }
  /** Proposes an outcome at the transaction's home shard. The first outcome in the log wins. */
  | ({ readonly f: 'decide'; readonly open: number } & Ended)
  /** Tells a participant the outcome. */
  | ({ readonly f: 'finish' } & Ended)
  | { readonly f: 'timestamp' }

export type ShardRequest =
  | Command
  | ({ readonly f: 'fetch'; readonly wanted: ReadTarget } & Reader)
  /** Validates the reads of a read-only transaction, and ends the transaction at this shard. */
  | { readonly f: 'confirm'; readonly part: Part }

export interface Answers {
  readonly prepare: { readonly prepared: boolean }
  readonly decide: { readonly outcome: Outcome }
  readonly finish: Readonly<Record<string, never>>
  readonly timestamp: { readonly time: number }
  /** Null when the transaction was aborted, or its snapshot is too old. */
  readonly fetch: { readonly fetched: Fetched | null }
  readonly confirm: { readonly isConsistent: boolean }
}

/** The result of a read or a scan: the values, and the transactions that wrote them. */
export interface Fetched {
  readonly lockEpoch: number
  readonly values: readonly Json[]
  readonly seen: readonly ReadVersion[]
}

export type Answer = Answers[keyof Answers]
export type Result = Answers[Command['f']]
