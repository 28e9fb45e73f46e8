/** Disk faults: breaks the data folders of nodes. */

/** A file in a node's data folder. */
export interface DataFile {
  /** Relative to the data folder. */
  readonly path: string
  readonly bytes: number
}

/** A range of bytes in a file. */
export interface ByteRange {
  readonly path: string
  readonly at: number
  readonly bytes: number
}

/** New content for a range of bytes in a file. */
export interface DataEdit {
  readonly path: string
  readonly at: number
  readonly content: Buffer
}

/**
 * Result of a test write of 4 KiB to a node's file system: `written`, `waits` (not finished within 300 ms),
 * `unmounted`, or the kernel's error: `EIO`, `ENOSPC`.
 */
export type DiskAnswer = 'written' | 'waits' | 'unmounted' | (string & {})

/**
 * For each node, the unsynced changes that survive a power failure: `all`, `none`, or their positions, as in
 * `1-2, 4 torn`. A node that is not listed keeps none. A change also keeps the earlier ones that the file system would
 * have written with it.
 */
export type CrashState = { readonly [node: string]: string }

/**
 * A change in a data folder that has not reached the disk. A write that spans several pages of 4 KiB is one change for
 * each.
 */
export type DiskChange = {
  /** Its place among the node's unsynced changes. The oldest has position 1. */
  readonly position: number
  readonly action: 'write' | 'resize' | 'create' | 'remove' | 'rename'
  /** Relative to the data folder. */
  readonly file: string
  /** The page of a write (from 0), the new size in bytes, or the new name. Otherwise empty. */
  readonly detail: string
}

/** A change after a power failure. Of a torn write, only the first sectors have survived. */
export type SettledChange = DiskChange & { readonly fate: 'kept' | 'lost' | 'torn' }

/** The data that a node's file system lost in a power failure. */
export interface PowerLoss {
  readonly node: string
  /** Whether a file written just before the failure, without a sync, is gone. */
  readonly lostUnsynced: boolean
  /**
   * Whether a file synced after the failure survives a second power failure. This shows that the fault drops only
   * unsynced data.
   */
  readonly keptSynced: boolean
  /** Number of files that are missing, shorter or older than before. */
  readonly filesBack: number
  /** Total number of bytes by which files are shorter. */
  readonly bytesBack: number
  /** Only on virtual time: the node has never changed its data folder. */
  readonly isUnused?: true
  /** Only for a simulated disk, which has no files: the number of unsynced writes that it lost. */
  readonly writesBack?: number
  /** Only for a chosen `CrashState`: the newest 256 of the changes that were unsynced. */
  readonly changes?: readonly SettledChange[]
}

/** All paths are relative to the data folder. */
export interface Disks {
  /** Files whose path matches a glob, sorted by path. `*` and `**` also match names that start with a dot. */
  list(node: string, glob: string): Promise<readonly DataFile[]>
  /**
   * Reads these byte ranges, in order. The buffer is shorter at the end of a file and empty if the file does not
   * exist.
   */
  read(node: string, places: readonly ByteRange[]): Promise<readonly Buffer[]>
  /**
   * Overwrites bytes in place, one edit after another. Skips files that are gone or too short. @returns the bytes
   * read back after each edit, empty if it was skipped
   */
  write(node: string, edits: readonly DataEdit[]): Promise<readonly Buffer[]>
  /** Truncates a file. @returns its new length; undefined if it was missing or already shorter */
  truncate(node: string, path: string, length: number): Promise<number | undefined>

  /** Copies the data folder, replacing any earlier copy. The node should be paused. */
  snapshot(node: string): Promise<void>
  /** Restores the copy. The node must not run. */
  restore(node: string): Promise<void>
  /** Number of files that are changed, missing or new compared to the copy. */
  changes(node: string): Promise<number>

  /** Nodes whose files were modified or restored from outside and not wiped since. */
  damaged(): Promise<readonly string[]>

  /**
   * How many calls of the node itself its disk has `refused` (failed or blocked) or `slowed`, since the last such fault
   * began on it. In containers, slowed pages stand for calls. Ask before the heal. Undefined if the kernel cannot tell.
   */
  countAffected(node: string, how: 'refused' | 'slowed'): Promise<number | undefined>
  /** For a node without a data folder, the error that says so. Absent if every node has one. */
  findRefusal?(node: string): Promise<Error | undefined>
  /** Makes a test write and returns its result. Leaves no file behind. */
  probe(node: string): Promise<DiskAnswer>
  /**
   * Simulates a power failure: drops all unsynced writes of nodes that were just killed. Their file systems are
   * mounted again when it returns.
   * @param keeps chooses what survives; it needs the ability `breakpoint`
   */
  loseUnsynced(nodes: readonly string[], keeps?: CrashState): Promise<readonly PowerLoss[]>
  /** Makes every disk access fail (EIO) from now on, on all these nodes at the same moment. */
  fail(nodes: readonly string[]): Promise<void>
  /** Repairs failing file systems. Their nodes must not run. */
  repair(nodes: readonly string[]): Promise<void>
  /** Blocks every write. */
  stall(nodes: readonly string[]): Promise<void>
  /** Unblocks writes on every node. Idempotent. */
  release(): Promise<void>
  /** Fills the disk. */
  fill(nodes: readonly string[]): Promise<void>
  /** Frees the space taken by `fill`, on every node. Idempotent. */
  empty(): Promise<void>
  /** Limits disk throughput of running nodes, in bytes per second. A restart of a node removes its limit. */
  throttle(nodes: readonly string[], bytesPerSecond: number): Promise<void>
  /** Removes the limit from every node. Idempotent. */
  unthrottle(): Promise<void>
  /**
   * Measures write throughput bypassing all caches, in bytes per second, by writing `bytes` from a process of a running
   * node.
   */
  writeRate(node: string, bytes: number): Promise<number>
}
