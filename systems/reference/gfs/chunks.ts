/**
 * Definitions shared by the master, the chunkservers and the clients. Section numbers in this folder are those of
 * Ghemawat, Gobioff and Leung, "The Google File System", 2003.
 */
import type { Bug } from './bugs.ts'

export const MASTER = 'm1'
/** The size of a chunk, in cells. It is tiny so that even short runs cross chunk boundaries. */
export const CHUNK_CELLS = 32
export const LEASE_MS = 600

export interface GfsOptions {
  readonly bug: Bug | 'none'
  readonly variant: 'paper' | 'strict'
  readonly snapshotAfter: number
  readonly leaseMs: number
}

/**
 * Whether the strict variant runs. A seeded bug overrides the option: GF4 needs the strict variant, all others the
 * paper's.
 */
export const isStrict = ({ bug, variant }: Readonly<Record<'bug' | 'variant', string>>): boolean =>
  bug === 'none' ? variant === 'strict' : bug === 'GF4'

export type Cells = readonly (number | null)[]

/** The master's description of a chunk. Version 0 means that the chunk was never written. */
export interface ChunkLocation {
  readonly handle: number
  readonly version: number
  /** The chunkservers that store the chunk. If a lease has been granted, the first one is the primary. */
  readonly replicas: readonly string[]
}

/** A client's request to the primary. Without an offset it is a record append. */
export interface MutationRequest {
  readonly handle: number
  readonly version: number
  readonly client: string
  /** Sequence numbers of the client's operation and of this attempt at it. Both only increase. */
  readonly operation: number
  readonly attempt: number
  readonly offset?: number
}

/**
 * A write or append with the offset that the primary chose. The offset `CHUNK_CELLS` marks an append that did not fit
 * and only pads the chunk.
 */
export interface Mutation {
  readonly client: string
  readonly operation: number
  readonly offset: number
  readonly data: Cells
}

export interface Chunk {
  readonly version: number
  readonly cells: Cells
  /** For each lease, the serial number of the last mutation applied under it. */
  readonly serials: Readonly<Record<string, number>>
  /** For duplicate detection: each client's last operation, and its offset. */
  readonly done: Readonly<Record<string, readonly [operation: number, offset: number]>>
  /** In the strict variant: a mutation that is prepared and not yet committed. */
  readonly prepared: Mutation | null
}

export const EMPTY_CHUNK: Chunk = { version: 0, cells: [], serials: {}, done: {}, prepared: null }

export const applyMutation = (chunk: Chunk, mutation: Mutation | null): Chunk => {
  if (mutation === null) return chunk
  const { client, operation, offset, data } = mutation
  const length = Math.min(CHUNK_CELLS, Math.max(chunk.cells.length, offset + data.length))
  const cells = Array.from({ length }, (_, cell) => data[cell - offset] ?? chunk.cells[cell] ?? null)
  return { ...chunk, cells, done: { ...chunk.done, [client]: [operation, offset] }, prepared: null }
}
