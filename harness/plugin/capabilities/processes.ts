/** Process faults: kills, stops, freezes and restarts nodes, with or without their data. */

/** State of a node's main process, from the kernel. */
export interface ProcessState {
  readonly state: 'running' | 'paused' | 'gone'
  readonly pid: number | undefined
  /** CPU time in ns since its start, including all threads and children; undefined if gone or unknown. */
  readonly cpuNs: number | undefined
}

export interface NodeProcess {
  readonly pid: number
  readonly command: string
  /** Whether it is stopped by a signal (SIGSTOP). */
  readonly isStopped: boolean
}

/** How a node ended after SIGTERM. */
export interface Ending {
  readonly node: string
  /**
   * `itself`: on SIGTERM, within the grace period; `killed`: by SIGKILL after the grace period; `was gone`: it had
   * ended before.
   */
  readonly by: 'itself' | 'killed' | 'was gone'
  /** ms from SIGTERM until it was gone. */
  readonly afterMs: number
}

/** All methods that take several nodes act on them in parallel. */
export interface Processes {
  /** Sends SIGKILL; returns once the processes are gone. */
  kill(nodes: readonly string[]): Promise<void>
  /**
   * Call it just before `kill`, for a power failure. The nodes forget their connections without closing them, and
   * answer no other node until they start again. Absent if nodes have no connections.
   */
  unplug?(nodes: readonly string[]): Promise<void>
  /**
   * Sends the stop signal to the main processes, and SIGKILL to those still running after the grace period. A node's
   * own `stopGraceMs` replaces the usual 10,000 ms.
   */
  terminate(nodes: readonly string[], graceMs: number): Promise<readonly Ending[]>
  /** The sum of the nodes' own grace periods. An injection may take that much longer. */
  readonly declaredGraceMs?: number
  /** Restarts killed nodes with their data. Ignores running ones. */
  start(nodes: readonly string[]): Promise<void>
  /**
   * Whether a node has turned out to be a job, and has done its work. `start` ignores such a node, and faults leave it
   * alone.
   */
  hasFinished?(node: string): boolean
  /** Gives a stopped node another IP address, and returns it. Present with the ability `addresses`. */
  changeAddress?(node: string): Promise<string>
  /** Freezes every process of the nodes. Ignores frozen ones. */
  pause(nodes: readonly string[]): Promise<void>
  resume(nodes: readonly string[]): Promise<void>
  state(node: string): Promise<ProcessState>
  /** All processes of a node; empty if the node is down. */
  list(node: string): Promise<readonly NodeProcess[]>
  /** Stops or continues single processes from `list`. Ignores those that have ended. */
  signal(pids: readonly number[], signal: 'SIGSTOP' | 'SIGCONT'): Promise<void>
  /** Deletes all data of stopped nodes. @throws if one of them runs */
  wipe(nodes: readonly string[]): Promise<void>
  /** Whether a node's data folder is empty. */
  isWiped(node: string): Promise<boolean>
}
