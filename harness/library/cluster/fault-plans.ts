/** The plans of the built-in faults. Generated: `npx tsx scripts/docs/generate.ts` */
import type { Links, Targets } from './targets.ts'

/** The name of each fault, and its settings. `docs/reference/faults.md` explains them. */
export interface FaultPlans {
  /** Limits the bandwidth between nodes. */
  readonly bandwidth: {
    readonly links: Links
    readonly kbitS?: number
  }
  /** Makes clocks run too fast or too slow. */
  readonly 'clock-drift': {
    readonly targets: Targets
    readonly monotonic?: true
    readonly process?: string
    readonly ppm: number
  }
  /** Sets clocks forward or back, by milliseconds to days. */
  readonly 'clock-jump': {
    readonly targets: Targets
    readonly monotonic?: true
    readonly process?: string
    readonly ms: number
  }
  /** Makes clocks jump back and forth between the right time and a wrong one. */
  readonly 'clock-strobe': {
    readonly targets: Targets
    readonly monotonic?: true
    readonly process?: string
    readonly ms: number
    readonly periodMs: number
  }
  /** Corrupts network packets (one wrong bit). */
  readonly corrupt: {
    readonly links: Links
    readonly percent?: number
  }
  /** Limits the CPU time of nodes. */
  readonly cpu:
    | {
        readonly targets: Targets
        readonly cores: number
      }
    | {
        readonly targets: Targets
        readonly share: number
      }
  /** Kills and restarts nodes repeatedly. */
  readonly 'crash-loop': {
    readonly targets: Targets
    readonly periodMs?: number
  }
  /** Flips bits in data files. */
  readonly 'damage:bitflip': {
    readonly targets: Targets
    readonly glob?: string
    readonly seed: number
    readonly killFirst?: true
    readonly force?: true
    readonly flips: number
  }
  /** Overwrites parts of data files with other parts of the same file. */
  readonly 'damage:copy-chunk': {
    readonly targets: Targets
    readonly glob?: string
    readonly seed: number
    readonly killFirst?: true
    readonly force?: true
    readonly chunks: number
    readonly bytes: number
  }
  /** Restores the data of nodes from an older snapshot. */
  readonly 'damage:snapshot-restore': {
    readonly targets: Targets
    readonly ageMs: number
    readonly force?: true
  }
  /** Truncates data files. */
  readonly 'damage:truncate': {
    readonly targets: Targets
    readonly glob?: string
    readonly seed: number
    readonly killFirst?: true
    readonly force?: true
    readonly files: number
    readonly bytes: number
  }
  /** Makes every disk access fail with an I/O error (EIO). */
  readonly 'disk-error': {
    readonly targets: Targets
  }
  /** Fills the disks of nodes (ENOSPC). */
  readonly 'disk-full': FaultPlans['disk-error']
  /** Limits the disk throughput of nodes. */
  readonly 'disk-slow': {
    readonly targets: Targets
    readonly bytesPerSecond: number
  }
  /** Makes disk writes hang for a while. */
  readonly 'disk-stall': FaultPlans['disk-error']
  /** Duplicates network packets. */
  readonly duplicate: {
    readonly links: Links
    readonly percent?: number
  }
  /** Limits the number of open files. */
  readonly fds: {
    readonly targets: Targets
    readonly spare?: number
  }
  /** Kills processes (SIGKILL) and restarts them with their data. */
  readonly kill: FaultPlans['disk-error']
  /** Simulates a power failure: kills nodes and discards data that was not synced to disk. */
  readonly 'lose-unsynced': {
    readonly targets: Targets
    readonly keeps?: Readonly<Record<string, string>>
  }
  /** Drops network packets, single ones or in bursts. */
  readonly loss: {
    readonly links: Links
    readonly percent?: number
    readonly burst?: number
  }
  /** Adds nodes to the running cluster, then removes them. */
  readonly 'membership:grow': {
    readonly count: number
    readonly force?: true
  }
  /** Replaces nodes with new, empty ones. */
  readonly 'membership:replace': {
    readonly targets: Targets
    readonly force?: true
  }
  /** Requests conflicting membership changes from several nodes at the same time. */
  readonly 'membership:rival-changes': {
    readonly changes: readonly {
      readonly via: readonly string[]
      readonly remove: string
    }[]
    readonly periodMs: number
  }
  /** Removes nodes from the running cluster, then adds them again. */
  readonly 'membership:shrink': FaultPlans['membership:replace']
  /** Limits the memory of nodes, or makes the kernel kill them (OOM). */
  readonly memory:
    | {
        readonly kind: 'limit'
        readonly targets: Targets
        readonly spareMb: number
      }
    | {
        readonly kind: 'pressure'
        readonly targets: Targets
        readonly spareMb: number
      }
    | {
        readonly kind: 'oom'
        readonly targets: Targets
      }
  /** Restarts nodes with other IP addresses; only on virtual time. */
  readonly 'new-address': FaultPlans['disk-error']
  /** Partitions the network: isolates nodes, splits the cluster, cuts single or one-way links. */
  readonly partition:
    | {
        readonly shape: 'isolate'
        readonly targets: Targets
        readonly hold?: true
      }
    | {
        readonly shape: 'apart'
        readonly targets: Targets
      }
    | {
        readonly shape: 'deaf' | 'mute'
        readonly targets: Targets
      }
    | {
        readonly shape: 'halves'
        readonly left: readonly string[]
        readonly right: readonly string[]
      }
    | {
        readonly shape: 'random-halves' | 'minority-third'
      }
    | {
        readonly shape: 'bridge'
        readonly left: readonly string[]
        readonly middle: string
        readonly right: readonly string[]
      }
    | {
        readonly shape: 'majorities-ring'
        readonly order: readonly string[]
      }
    | {
        readonly shape: 'clients'
        readonly targets: Targets
      }
    | {
        readonly shape: 'link'
        readonly from: string
        readonly to: string
        readonly way?: 'one' | 'both'
      }
  /** Pauses processes, then resumes them. */
  readonly pause: {
    readonly targets: Targets
    readonly process?: string
  }
  /** Pauses threads of Go, C or Rust between two instructions; only on virtual time. */
  readonly preempt: {
    readonly targets: Targets
    readonly ms: number
    readonly places?: readonly string[]
  }
  /** Reorders network packets. */
  readonly reorder: {
    readonly links: Links
    readonly percent?: number
    readonly gapMs?: number
  }
  /** Delivers half of the answer and closes its connection. */
  readonly 'request:cut-answer': {
    readonly from?: string
    readonly to?: string
    readonly request?: string
    readonly nth?: number
    readonly times?: number
  }
  /** Delivers the start of the request, and closes or resets its connection. */
  readonly 'request:cut': {
    readonly from?: string
    readonly to?: string
    readonly request?: string
    readonly nth?: number
    readonly place?: 'first-byte' | 'head' | 'middle' | 'letter' | 'last-byte'
    readonly by?: 'close' | 'reset'
    readonly pauseMs?: number
  }
  /** Holds the answer until the episode ends. */
  readonly 'request:delay-answer': {
    readonly from?: string
    readonly to?: string
    readonly request?: string
    readonly nth?: number
  }
  /** Holds the lookups of a name until the episode ends. */
  readonly 'request:delay-lookup': {
    readonly from?: string
    readonly name?: string
  }
  /** Holds the request until the episode ends. */
  readonly 'request:delay': FaultPlans['request:delay-answer']
  /** Answers with HTTP 429 or 503, or with a serialization failure of PostgreSQL. */
  readonly 'request:error': {
    readonly from?: string
    readonly to?: string
    readonly request?: string
    readonly nth?: number
    readonly times?: number
    readonly status?: 429 | 503
  }
  /** Fails the lookups of a name until the episode ends. */
  readonly 'request:fail-lookup': FaultPlans['request:delay-lookup']
  /** Resets the clients’ connections while a node waits for the answer. */
  readonly 'request:hang-up': FaultPlans['request:delay-answer']
  /** Kills the sender or the receiver of the request. */
  readonly 'request:kill': {
    readonly from?: string
    readonly to?: string
    readonly request?: string
    readonly nth?: number
    readonly victim: 'sender' | 'receiver'
    readonly heldMs?: number
  }
  /** Drops the answer and resets its connection. */
  readonly 'request:lose-answer': FaultPlans['request:cut-answer']
  /** Drops the request and resets its connection. */
  readonly 'request:lose': FaultPlans['request:cut-answer']
  /** Drops the answer, and leaves the sender waiting for ever. */
  readonly 'request:silence': FaultPlans['request:delay-answer']
  /** Delivers all messages in slices, or several in one read. */
  readonly 'request:slice': {
    readonly from?: string
    readonly to?: string
    readonly way?: 'first-byte' | 'head' | 'middle' | 'letter' | 'last-byte' | 'joined' | 'everywhere' | 'in-turn'
    readonly afterwards?: 'slices-stay'
  }
  /** Stops the sender gracefully (SIGTERM) while it waits for the answer. */
  readonly 'request:stop': FaultPlans['request:delay-answer']
  /** Resets TCP connections. */
  readonly reset: {
    readonly links: Links
  }
  /** Restarts nodes one after the other, or all at once. */
  readonly restart: {
    readonly targets: Targets
    readonly order?: 'rolling' | 'together'
    readonly by?: 'stop' | 'kill'
  }
  /** Delays network packets, with jitter. */
  readonly slow: {
    readonly links: Links
    readonly ms?: number
    readonly jitterMs?: number
    readonly distribution?: 'uniform' | 'normal' | 'pareto'
  }
  /** Stops processes gracefully (SIGTERM) and restarts them. */
  readonly stop: {
    readonly targets: Targets
    readonly graceMs?: number
  }
  /** Kills nodes just before their n-th write, fsync or send. */
  readonly 'syscall:crash': {
    readonly targets: Targets
    readonly call: 'write' | 'file-change' | 'fsync' | 'send' | 'any' | 'sync-end'
    readonly nth: number
    readonly caller?: string
    readonly losesUnsynced?: true
    readonly keeps?: Readonly<Record<string, string>>
    readonly duringRecovery?: true
  }
  /** Fails a node’s n-th write (ENOSPC) or sync (EIO), once. */
  readonly 'syscall:error': {
    readonly targets: Targets
    readonly call: 'write' | 'fsync'
    readonly nth: number
  }
  /** Holds the thread that makes a node’s n-th system call. */
  readonly 'syscall:hold': {
    readonly targets: Targets
    readonly call: 'write' | 'file-change' | 'fsync' | 'send' | 'any'
    readonly nth: number
  }
  /** Takes nodes back to the version before. */
  readonly 'version:downgrade': {
    readonly order: 'rolling' | 'together'
    readonly nodes: 'all' | number
  }
  /** Upgrades nodes to the next version. */
  readonly 'version:upgrade': FaultPlans['version:downgrade']
  /** Kills nodes and deletes their data. */
  readonly wipe: FaultPlans['membership:replace']
  /** Another name for `clock-jump`. */
  readonly 'clock-skew': FaultPlans['clock-jump']
  /** Another name for `partition`. */
  readonly 'network-partition': FaultPlans['partition']
}
