/**
 * The log of a volume, its epochs and its quorums (Verbitski et al., "Amazon Aurora: Design Considerations for High
 * Throughput Cloud-Native Relational Databases", SIGMOD 2017; "Amazon Aurora: On Avoiding Distributed Consensus for
 * I/Os, Commits, and Membership Changes", SIGMOD 2018). Six storage nodes in three zones keep the log; four must have a
 * write, and three answer a read.
 */
import type { Command } from '../shared/store.ts'

export const ZONES = ['a', 'b', 'c'] as const

export const READ_QUORUM = 3
export const WRITE_QUORUM = 4
/** The write quorum with seeded bug AU1. */
export const SMALL_WRITE_QUORUM = 3

/** How far above the durable log a writer may allocate LSNs (the LSN allocation limit: 2017, section 4.2.1). */
export const ALLOCATION_LIMIT = 1000

/** A change of the page `key`. */
export type PageChange = Extract<Command, { readonly f: 'write' | 'append' }>

export interface LogRecord {
  /** The log sequence number: it increases, and is never used twice. */
  readonly lsn: number
  /** The LSN of the previous record; 0 for the first record. */
  readonly prev: number
  readonly redo: PageChange
  /** Whether this is the last record of its mini-transaction. */
  readonly ends: boolean
}

/** LSNs that a recovery has annulled: after < lsn <= upTo. */
export interface AnnulledRange {
  readonly after: number
  readonly upTo: number
}

/** The volume's metadata in one epoch. Every epoch begins with a recovery and has one writer. */
export interface Volume {
  readonly epoch: number
  /** The annulled ranges of all recoveries up to this epoch, oldest first. */
  readonly truncations: readonly AnnulledRange[]
}

/** A storage node's promise to one database process that it will reject earlier epochs. */
export interface EpochPromise {
  readonly epoch: number
  readonly owner: string
}

/** A storage node's report to a database that is recovering the volume. */
export interface SegmentStatus {
  readonly volume: Volume
  /** The segment-complete LSN: the node has all records up to it. */
  readonly scl: number
  /** The LSN that ends the last complete mini-transaction at or below `scl`. */
  readonly consistent: number
}

export const latestVolume = (surveys: readonly SegmentStatus[]): Volume =>
  surveys.reduce((a, b) => (b.volume.epoch > a.volume.epoch ? b : a)).volume

export const isAnnulled = (lsn: number, truncations: readonly AnnulledRange[]): boolean =>
  truncations.some(({ after, upTo }) => after < lsn && lsn <= upTo)

/** Returns the highest LSN at or below `lsn` that no recovery has annulled. */
export const lastValidLsn = (lsn: number, truncations: readonly AnnulledRange[]): number =>
  truncations.reduceRight((last, { after, upTo }) => (after < last && last <= upTo ? after : last), lsn)

/**
 * Returns a node's availability zone. For example, the storage node `a1` and the database `db-a` are both in zone `a`.
 */
export const getZone = (name: string): string => name.replace('db-', '').charAt(0)

/** The highest value that at least `quorum` of the values have reached, or -1 if there are too few values. */
export const reachedByQuorum = (quorum: number, values: readonly number[]): number =>
  [...values].sort((a, b) => b - a)[quorum - 1] ?? -1
