/**
 * Systems under test: how nodes start, when they are ready, how clients connect, and which guarantees the vendor
 * claims.
 */

import type { ConsistencyModel } from '../../checkers/shared/promises.ts'
import type { LogSettings } from './capabilities/logs.ts'
import type { MemberList } from './capabilities/membership.ts'
import type { Messages } from './capabilities/messages.ts'
import type { Clients, Setup, SetupRequest } from './client.ts'
import type { Cluster } from './cluster.ts'
import type { Image, NetworkPlan, NodeSpec } from './container.ts'
import type { DataType } from './data-types.ts'
import type { ClusterNode, Dependency, Member, Peer } from './members.ts'
import type { Options, OptionValues } from './options.ts'
import type { Driver } from './packages.ts'
import type { StartProgram } from './program.ts'

/** What a run checks: a consistency model, or the rules that a user's test states itself. */
export type Promised = ConsistencyModel | 'invariants'

/** The vendor's claim for one data type. */
export interface Claim<Model extends Promised = ConsistencyModel> {
  /** `best-effort` if the vendor promises nothing: schism then checks that no acknowledged write is lost. */
  readonly model: Model
  /**
   * With `best-effort`: the model that the system satisfies as long as it loses no write, so that violating it proves a
   * loss. Registers need this, because a later write hides a lost one from the final reads.
   */
  readonly withoutLoss?: ConsistencyModel
  /**
   * For the `crdt` workload: the earlier updates that a last-writer-wins update must win against. `session`, the
   * default: those that its client has made or read at that node. `replica`: those that the node has acknowledged to
   * any client, even before a restart.
   */
  readonly timestampOrder?: 'session' | 'replica'
  /**
   * `sticky`: the promise holds only while a session stays on its node. `moving`: it also holds if the session moves.
   * Default: moving for a session guarantee such as `read-your-writes`, otherwise sticky.
   */
  readonly sessions?: 'sticky' | 'moving'
  /** For the `log` workload: the client can subscribe and commit offsets, so hunts test that too. */
  readonly hasConsumerGroups?: true
  /** A short quote of the claim, with its source. The report shows it beside the result. */
  readonly says: string
  /**
   * Time within which clients get answers again after all faults are healed, ms. Checked only in simulations, where
   * no other load slows the nodes down.
   */
  readonly progressMs?: number
}

/** A node's wall clock as the tested system reports it. */
export interface WallTime {
  /** ms since 1970, accurate to `withinMs`. */
  readonly ms: number
  readonly withinMs: number
}

/**
 * One command of an operator, such as a compaction. The schedule chooses the node, which may be down or cut off. An
 * error, or five seconds without an answer, is a refusal. A returned string is shown in reports.
 */
export type OperatorCommand = (node: ClusterNode, cluster: Cluster, signal: AbortSignal) => Promise<unknown>

export interface Upgrades {
  /** The upgrade path that the vendor supports, oldest version first. */
  readonly steps: readonly string[]
  /** Completes an upgrade once all nodes run the new version, for example by enabling its features. */
  finish?(cluster: Cluster): Promise<void>
}

export interface System<O extends Options = Options> {
  /** One line for `schism list`. */
  readonly summary: string
  readonly image: Image
  /** The version in the image. */
  readonly version: string
  /** Further versions for `--version`, with their images. */
  readonly versions?: Readonly<Record<string, Image>>
  /** How to change the version of a running cluster. Enables the fault `version`. */
  readonly upgrades?: Upgrades
  /** Cluster sizes for `--nodes`. */
  readonly sizes: {
    readonly default: number
    readonly allowed: readonly number[]
    /** The size belongs to the user's deployment, so minimizing keeps it. */
    readonly isDeclared?: boolean
  }
  readonly options: O
  /** The cluster's members for `--nodes n`. */
  members(nodes: number): readonly Member[]
  /** How a member or helper starts. `peers` are all members, followed by the helpers. */
  spec(node: Peer, peers: readonly Peer[], options: OptionValues<O>): NodeSpec
  /**
   * Helper containers that the members need. Faults leave their processes, clocks and disks alone, but can cut or slow
   * their links. Clients connect to helpers that have `serves` set.
   */
  readonly helpers?: readonly Member[]
  /**
   * Which members call which others, if they do not all talk to each other. Generated partitions prefer these links.
   */
  readonly dependencies?: readonly Dependency[]
  /** Set if the nodes know each other only by name, so that a restart may change an address. */
  readonly hasDynamicAddresses?: true
  /** The image of a member or helper, if they differ. */
  imageOf?(member: Member): Image | undefined
  /** Network requirements; absent: any IPv4 addresses. The systems that come with schism also get IPv6 by default. */
  network?(members: readonly Member[]): NetworkPlan
  /** Returns if the whole cluster is ready; otherwise throws the reason. Polled until a deadline. */
  ready(cluster: Cluster, signal: AbortSignal): Promise<void>
  /** The deadline for `ready`, in ms from the start of the nodes or the end of the last fault. Default: 60000. */
  readonly readyMs?: number
  /**
   * The parts of the user's deployment that do not run, such as `post_start of web`. An effect that never comes then
   * proves nothing.
   */
  readonly omitted?: readonly string[]
  /** All services and settings of the user's deployment that a run lacks. Its verdict counts them. */
  readonly leftOut?: { readonly services: readonly string[]; readonly settings: readonly string[] }
  /**
   * The system does not recover from some faults by itself, and `ready` repairs it as an operator would. A run then
   * also waits for `ready` between faults, so that the next fault meets a working system.
   */
  readonly needsOperator?: true
  /**
   * The nodes that currently report themselves as leader. Enables faults that target roles, and counts of leader
   * changes.
   */
  primaries?(cluster: Cluster, signal: AbortSignal): Promise<readonly string[]>
  /** The wall clock of a node as the system reports it; undefined if it cannot. Evidence of clock faults. */
  wallTime?(node: ClusterNode, cluster: Cluster, signal: AbortSignal): Promise<WallTime | undefined>
  /** How nodes are added and removed at run time. Enables the fault `membership`. */
  readonly membership?: MembershipProtocol
  /** What an operator does to the running system. Schedules have each as `command:NAME`, beside their faults. */
  readonly commands?: Readonly<Record<string, OperatorCommand>>
  /**
   * Nodes keep all their state in their data folders, so emptying those gives a new cluster. This makes hunts faster.
   */
  readonly hasAllInDataFolder?: true
  /**
   * How many nodes may lose their disks before the others have restored the data. 0 means that the system guarantees
   * nothing after a disk loss. Default: a minority of the nodes in each role. Hunts of your own system delete no data
   * unless this is positive.
   */
  readonly spareDisks?: number
  /**
   * The faults after which a node stops or aborts on purpose: any node after a clock fault, and a node that joins or
   * leaves. A segmentation fault is still a crash.
   */
  readonly stopsAfter?: 'clock' | 'membership' | 'clock,membership'
  /** Patterns that fail a run or are ignored, the log files, and the files that a failed run keeps. */
  readonly logs?: LogSettings
  /** Random faults are as in Maelstrom: they leave the links of clients alone, and partitions are long. */
  readonly hasMaelstromFaults?: true
  /**
   * The clients run the commands of a test template of Antithesis. Helpers then report assertions too, and one reports
   * the start.
   */
  readonly runsTestTemplate?: true
  /** The node's program. Enables the simulated cluster; containers run the same program. */
  program?(node: Peer, peers: readonly Peer[], options: OptionValues<O>): StartProgram
  /** The description of each seeded bug, by its value of the option `bug`. `schism list seeded-bugs` prints them. */
  readonly seededBugs?: Readonly<Record<string, string>>
  /** The drivers that the clients load. A run installs them before the cluster starts. */
  readonly drivers?: readonly Driver[]
  /**
   * Creates what depends on the seed or the workload, such as random tables. A run calls it once, when the cluster is
   * ready and before any operation or fault. Returns undefined if this run needs nothing.
   */
  setUp?(request: SetupRequest<O>, signal: AbortSignal): Promise<Setup | undefined>
  readonly clients: Clients<O>
  claims(options: OptionValues<O>): { readonly [T in DataType]?: Claim<Promised> }
}

/**
 * Membership changes of a system. schism starts, stops and wipes the nodes, and the hooks talk to the system. A change
 * is done when `view` shows it, so `add` and `remove` are repeated until then, each time via another node. `nodes` are
 * all nodes that may ever be members; `messages` connects to nodes of a reference system. The signal aborts after 1 s.
 */
export interface MembershipProtocol {
  /** Asks one node for its member list, by the names of `nodes`. */
  view(
    via: ClusterNode,
    nodes: readonly ClusterNode[],
    signal: AbortSignal,
    messages: Messages,
    cluster: Cluster,
  ): Promise<Pick<MemberList, 'members'> & Partial<MemberList>>
  /** Asks one node to add another. Omit it if a node joins by starting. */
  add?(via: ClusterNode, node: ClusterNode, signal: AbortSignal, messages: Messages, cluster: Cluster): Promise<unknown>
  /** Asks one node to remove another. Omit it if a node leaves by stopping. */
  remove?(
    via: ClusterNode,
    node: ClusterNode,
    signal: AbortSignal,
    messages: Messages,
    cluster: Cluster,
  ): Promise<unknown>
  /** A new node must run before `add`, as for `CLUSTER MEET` of Redis. Default: it starts after `add`, as in etcd. */
  readonly startsFirst?: true
  /** A node gets its stop signal before `remove`, as for Cassandra's `removenode`. Default: it is killed afterwards. */
  readonly stopsFirst?: true
  /** Files that an added node needs at its start: absolute path → text. */
  joining?(
    via: ClusterNode,
    node: ClusterNode,
    nodes: readonly ClusterNode[],
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, string>>>
}
