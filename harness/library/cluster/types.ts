/** The public types of `schism/cluster`. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Evidence, Exit } from '../../../checkers/shared/fault-events.ts'
import type { ComposeSystem } from '../../../results/contracts/user-system.ts'
import type { FaultPlans } from './fault-plans.ts'

export type FaultName = keyof FaultPlans

/** Services of a Docker Compose file, with the fields that `schism.config.ts` has for them. */
export type ComposeSource = Partial<Omit<ComposeSystem, 'compose'>> & {
  /** One file or several. Later files override earlier ones. */
  readonly compose: string | URL | readonly (string | URL)[]
}

/** The name of a built-in system, the path or URL of a file that exports a system, or a compose file. */
export type ClusterSource = string | URL | ComposeSource

export interface AttachOptions {
  /** Stops the cluster when it aborts. Calls that are under way then reject with its reason. */
  readonly signal?: AbortSignal | undefined
  /** Chooses the nodes for targets such as `one` and `minority`. Default: 0, so the choice never changes. */
  readonly seed?: number | undefined
  /** Gets the lines that the command line would print, such as "image …: building". */
  readonly onProgress?: ((line: string) => void) | undefined
}

export interface ClusterOptions extends AttachOptions {
  /** The number of nodes. Default: the system's default size. */
  readonly nodes?: number | undefined
  /** A version of the system from `schism list`. */
  readonly version?: string | undefined
  /** The system's own options, such as `{ 'down-after-ms': 500 }`. */
  readonly options?: Readonly<Record<string, string | number | boolean>> | undefined
  /** Faults to prepare for at startup. Only disk faults, `membership:grow` and `version` must be listed. */
  readonly faults?: readonly FaultName[] | undefined
  /** How long the system may take to become ready, ms, after its images are built. Default: 60000 for most systems. */
  readonly readyTimeoutMs?: number | undefined
}

/** The ID or name of a container, or an object that knows its ID, such as a started container of Testcontainers. */
export type ContainerReference = string | { getId(): string }

export interface Endpoint {
  readonly host: string
  readonly port: number
}

/** A container of the cluster. */
export interface NodeInfo {
  readonly name: string
  /** The node's role, such as `server` or `sentinel`. */
  readonly role: string
  /** The node's service, if the cluster comes from a compose file. */
  readonly service?: string
  /** The node's IPv4 address. All nodes and this process's drivers can reach it: see `TestCluster.endpoint`. */
  readonly host: string
  /** The TCP ports that the node was listening on when it was last ready. */
  readonly ports: readonly number[]
}

/** Proof that a fault is gone. */
export interface HealEvidence extends Evidence {
  /** Why the fault may have tested nothing: the cut links carried no traffic, for example. */
  readonly warning?: string
}

/** A fault that is in place. `await using` heals it at the end of the block. */
export interface ActiveFault extends AsyncDisposable {
  readonly fault: string
  /** The names of the nodes that the fault affected. */
  readonly targets: readonly string[]
  /** What schism measured to prove that the fault took effect. */
  readonly evidence: Evidence
  /**
   * Undoes the fault. The system may need longer to recover: see `ready`. Further calls return the same result.
   * @throws EnvironmentError if the fault is still measurable
   */
  heal(): Promise<HealEvidence>
}

/** Running containers. `await using` stops them at the end of the block. */
export interface TestCluster extends AsyncDisposable {
  /** The containers that faults can target. */
  readonly nodes: readonly NodeInfo[]
  /** Containers that the nodes depend on. Faults affect only their network links. */
  readonly helpers: readonly NodeInfo[]
  /**
   * The address of one node or helper. If this machine cannot route to it, as with Docker Desktop, schism sends this
   * thread's TCP connections there through a tunnel. Drivers that are not written in JavaScript need `forward` or
   * `proxy`.
   * @param port may be left out if the node listens on only one
   * @throws UsageError for an unknown name, or if the port is ambiguous
   */
  endpoint(node: string, port?: number): Endpoint
  /**
   * An address of a node that also works for other programs, worker threads and native drivers: that of `endpoint`, or
   * a local port that leads there through the tunnel. Parameters and errors are those of `endpoint`.
   */
  forward(node: string, port?: number): Promise<Endpoint>
  /** The URL of a SOCKS5 proxy to the nodes' own addresses; undefined if every program reaches them directly. */
  readonly proxy: string | undefined
  /** Like `endpoint`, but returns the addresses of all nodes that have this role or belong to this service. */
  endpoints(role: string, port?: number): Endpoint[]
  /**
   * The nodes that report themselves as leader now. There may be none during an election, and two in a split brain.
   * @throws UsageError if the system does not report its leader
   */
  primaries(): Promise<string[]>
  /**
   * Injects a fault, and returns when schism has measured its effect.
   * @throws UsageError for a bad plan, or if this fault is already active
   * @throws FaultWithoutEffect if the fault failed or changed nothing; any partial effects are healed
   */
  inject<F extends FaultName>(fault: F, plan: FaultPlans[F]): Promise<ActiveFault>
  /** Injects a fault by its short form, such as `slow:api-db:100ms`. What it leaves out is drawn from the seed. */
  inject(fault: `${FaultName}:${string}`): Promise<ActiveFault>
  /** Heals all active faults. @throws EnvironmentError if one is still measurable */
  heal(): Promise<void>
  /**
   * Waits until the system serves again, for example after a heal.
   * @param timeoutMs default: as at the start
   * @throws NotReady with the reason and the last lines of the logs
   */
  ready(timeoutMs?: number): Promise<void>
  /**
   * Returns the last lines of a node's or helper's log, including output from before restarts.
   * @param lines default: 10000
   */
  logs(node: string, lines?: number): Promise<string>
  /** Runs a command in a node or helper, and returns its output. @throws EnvironmentError if its exit code is not 0 */
  exec(node: string, argv: readonly string[]): Promise<string>
  /** Lists node processes that exited without a signal from schism: crashes, including those that a fault provoked. */
  exits(): Promise<Exit[]>
  /**
   * Removes everything that schism created. Attached containers are healed, and keep running. May be called again.
   * @throws EnvironmentError that names what could not be healed or removed
   */
  stop(): Promise<void>
}
