/**
 * Definitions shared by the master, the chunkservers and the clients. Section numbers in this folder are those of
 * Ghemawat, Gobioff and Leung, "The Google File System", 2003.
 */
import type { Bug } from './bugs.ts'

export const MASTER = 'm1'
/** Tiny, so that short runs cross the boundaries of chunks. */
export const CHUNK_CELLS = 32
export const LEASE_MS = 600

export interface GfsOptions {
  readonly bug: Bug | 'none'
  readonly variant: 'paper' | 'strict'
}

/** GF4 is a bug of the strict variant, and the others are bugs of the paper's. */
export const isStrict = ({ bug, variant }: Readonly<Record<keyof GfsOptions, string>>): boolean =>
  bug === 'none' ? variant === 'strict' : bug === 'GF4'

export type Cells = readonly (number | null)[]

/** The master's description of a chunk. Version 0 means that the chunk was never written. */
export interface Location {
  readonly handle: number
  readonly version: number
  /** With a lease, the first one is the primary. */
  readonly replicas: readonly string[]
}

/** A client's request to the primary. Without an offset it is a record append. */
export interface MutationRequest {
  readonly handle: number
  readonly version: number
  readonly client: string
  /** The numbers of the client's operation and of this attempt. Both only increase. */
  readonly operation: number
  readonly attempt: number
  readonly offset?: number
}

/** A mutation as the primary has ordered it. An append at `CHUNK_CELLS` did not fit, and pads the chunk. */
export interface Mutation {
  readonly client: string
  readonly operation: number
  readonly offset: number
  readonly data: Cells
}

export interface Chunk {
  readonly version: number
  readonly cells: Cells
  /** By lease: the serial number of the last mutation. */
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
  const cells = Array.from(
    { length },
    (_, cell) => data[cell - offset] ?? chunk.cells[cell] ?? null,
  )
  return { ...chunk, cells, done: { ...chunk.done, [client]: [operation, offset] }, prepared: null }
}
