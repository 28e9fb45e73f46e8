/** Resource faults: limits CPU, memory and open files of nodes. */

/** A node's CPU limit. */
export interface CpuUse {
  /** 1 is one core; absent if there is no limit. */
  readonly limitCores?: number
  /** Number of scheduler periods in which the kernel throttled the node since its start. */
  readonly throttled: number
}

/** A node's memory, in bytes. */
export interface MemoryUse {
  readonly used: number
  /** The part that the kernel cannot reclaim by dropping its file cache. */
  readonly needed: number
  /** Absent if there is no limit. */
  readonly limit?: number
  /** How often the node reached its limit. */
  readonly hits: number
  /** How many pages it has read again, because the kernel had evicted them. */
  readonly rereads: number
}

/** The open files of a node's main process. */
export interface FileUse {
  readonly open: number
  readonly limit: number
}

/** Limits and measures the resources of nodes. The measuring methods return undefined for a node that is down. */
export interface Resources {
  /** CPU cores per node; at least 0.001. */
  limitCpu(limits: Readonly<Record<string, number>>): Promise<void>
  cpu(node: string): Promise<CpuUse | undefined>
  liftCpu(): Promise<void>

  /**
   * Memory limit per node, in bytes, at least 6 MiB. The kernel kills a node that needs more. @throws
   * EnvironmentError if the kernel refuses the limit because the node already uses more
   */
  limitMemory(limits: Readonly<Record<string, number>>): Promise<void>
  /** Allocates all memory below the limits, until the kernel kills a process on each node. */
  exhaustMemory(nodes: readonly string[]): Promise<void>
  memory(node: string): Promise<MemoryUse | undefined>
  /** Whether the kernel's OOM killer has ended a process of the node since its start. */
  wasOutOfMemory(node: string): Promise<boolean>
  liftMemory(): Promise<void>

  /** Limits open files: each process may open `spare` more files than it has open now. */
  limitFds(nodes: readonly string[], spare: number): Promise<void>
  fds(node: string): Promise<FileUse | undefined>
  /** How many of its calls have failed for lack of files since `limitFds`. Undefined if the kernel cannot tell. */
  countRefusedFds(node: string): Promise<number | undefined>
  liftFds(): Promise<void>
}
