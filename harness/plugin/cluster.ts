/** A running cluster, as clients and faults see it. */
import type { Capability } from './capabilities/abilities.ts'
import type { Breakpoints } from './capabilities/breakpoints.ts'
import type { Clocks } from './capabilities/clocks.ts'
import type { Disks } from './capabilities/disks.ts'
import type { Logs } from './capabilities/logs.ts'
import type { Membership } from './capabilities/membership.ts'
import type { MessageEvents } from './capabilities/message-events.ts'
import type { Messages } from './capabilities/messages.ts'
import type { Network } from './capabilities/network.ts'
import type { Preemption } from './capabilities/preemption.ts'
import type { Processes } from './capabilities/processes.ts'
import type { Requests } from './capabilities/requests.ts'
import type { Resources } from './capabilities/resources.ts'
import type { Traffic } from './capabilities/traffic.ts'
import type { Versions } from './capabilities/versions.ts'
import type { ClusterNode, Endpoint } from './members.ts'
import type { Random } from './random.ts'

/**
 * A tunnel to containers that this machine cannot route to. Node's own sockets use it automatically; other programs,
 * threads and native drivers need `proxy` or `forward`.
 */
export interface Tunnel {
  /** The URL of a SOCKS5 proxy that reaches all nodes, such as `socks5://127.0.0.1:40123`. */
  readonly proxy: string
  /** Returns a local address that forwards to a node's endpoint. It refuses connections whenever the node does. */
  forward(endpoint: Endpoint): Promise<Endpoint>
}

/**
 * A running cluster. Capabilities that this kind of cluster lacks are absent. Each capability depends on features of
 * the host (see `Ability`), which are checked before the cluster starts.
 */
export interface Cluster {
  readonly nodes: readonly ClusterNode[]
  /**
   * The system's helper containers (see `System.helpers`). Only the `network` and `traffic` capabilities can act on
   * them.
   */
  readonly helpers?: readonly ClusterNode[]
  readonly network?: Network
  readonly traffic?: Traffic
  readonly requests?: Requests
  readonly processes?: Processes
  readonly clocks?: Clocks
  readonly disks?: Disks
  readonly breakpoints?: Breakpoints
  readonly preemption?: Preemption
  readonly resources?: Resources
  readonly membership?: Membership
  /** How many nodes may lose their disks at a time (see `System.spareDisks`). */
  readonly spareDisks?: number
  readonly versions?: Versions
  readonly logs?: Logs
  readonly messageEvents?: MessageEvents
  /** Client connections to nodes of a reference system. */
  readonly messages?: Messages
  /** Absent if every program on this machine reaches the nodes directly. */
  readonly tunnel?: Tunnel
  /** Random stream of the current fault episode, for targets such as `one` and `minority`; absent outside a run. */
  readonly random?: Random
  /** Monotonic time of the cluster in ms. It is virtual in a simulation. */
  uptimeMs(): number
  /** Sleeps on the cluster's time. Returns early, without an error, when the signal aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>
  /** Runs a command on a node and returns its output. @throws if the exit code is not 0 */
  exec(node: string, argv: readonly string[]): Promise<string>
  /** The full command that started a node, including its image's entry point. Absent if nodes are not containers. */
  argv?(node: string): Promise<readonly string[]>
  /** The current leaders; empty if there is none or the system does not report them. */
  primaries(): Promise<readonly string[]>
  /** Returns once the system is ready, as far as it can tell. @throws after `deadlineMs`, with the reason */
  awaitReady?(deadlineMs: number, signal: AbortSignal): Promise<void>
}

/** A cluster that is known to have these capabilities, such as `ClusterWith<'disks' | 'processes'>`. */
export type ClusterWith<C extends Capability> = Cluster & Required<Pick<Cluster, C>>
