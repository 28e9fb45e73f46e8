/**
 * Faults at a chosen system call. Only `--backend virtual-time` has them, because its supervisor sees each call before
 * it runs.
 */
import type { CrashState, SettledChange } from './disks.ts'

/**
 * The calls that a breakpoint counts:
 * - `write`: a write to a file in the node's data folder.
 * - `file-change`: a call that creates, writes, renames or removes a file, in any folder.
 * - `fsync`: any call that syncs, such as `fsync`, `fdatasync` or `msync`.
 * - `send`: a write to a socket or to standard output.
 * - `any`: each call at which threads can take turns, such as a lock, a sleep or a read from a socket.
 * - `sync-end`: the last instant of a sync in the data folder, or a write there with `O_SYNC` or `O_DIRECT`. It cannot
 *   hold a thread.
 */
export type BreakpointCall = 'write' | 'fsync' | 'send' | 'any' | 'sync-end' | 'file-change'

/**
 * `crash` kills the node, `power-failure` also drops its unsynced writes, and `hold` stops only the calling thread.
 * `fail` makes a sync return EIO, or a write ENOSPC. A write that extends a file first writes half of its bytes, and
 * the error goes to the next write.
 */
export type BreakpointAction = 'crash' | 'power-failure' | 'hold' | 'fail'

export interface Breakpoint {
  readonly action: BreakpointAction
  readonly call: BreakpointCall
  /** The action happens just before this call runs. The next call of the node has number 1. */
  readonly nth: number
  /** Only the calls of this node count, and all nodes crash at the same instant. It must be one of them. */
  readonly caller?: string
  /** What survives a power failure. Default: the seed decides. */
  readonly keeps?: CrashState
}

/** The state of a node's latest breakpoint. */
export interface BreakpointState {
  /** Undefined once it is cleared. */
  readonly breakpoint: Breakpoint | undefined
  /** How many calls it has counted. */
  readonly calls: number
  /** The ID of the thread that has reached it, if any. */
  readonly thread: number | undefined
  /** The file that the caller was writing or syncing, relative to the data folder. */
  readonly file?: string
  /** After a power failure with `keeps`: the newest 64 of the changes that were unsynced, if there were any. */
  readonly changes?: readonly SettledChange[]
}

export interface Breakpoints {
  /** Sets a breakpoint on each of these nodes, in place of any earlier one. It acts only once. */
  set(nodes: readonly string[], breakpoint: Breakpoint): Promise<void>
  /** Removes the breakpoints with these actions from all nodes, and lets their threads go on. Idempotent. */
  clear(actions: readonly BreakpointAction[]): Promise<void>
  read(node: string): Promise<BreakpointState>
}
