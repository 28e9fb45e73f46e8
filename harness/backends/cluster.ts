/**
 * The interface between a run and its cluster: start it, wait until it is ready, save its logs, remove it. Every
 * backend implements it.
 */

import type { Observation } from '../../checkers/shared/fault-events.ts'
import type { ExpectedAssertion } from '../../results/contracts/assertions.ts'
import { type Clock, realClock, wallTime } from '../base/clock.ts'
import { EnvironmentError } from '../base/errors.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import type { Link } from '../plugin/capabilities/traffic.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { ClusterNode, Peer } from '../plugin/members.ts'
import type { OptionValues } from '../plugin/options.ts'
import type { PrintProgress } from '../plugin/packages.ts'
import type { System } from '../plugin/system.ts'
import type { LogAccess } from './node-files.ts'

/** Usual deadline for the cluster to become ready, at its start and after the last heal; ms. */
export const READY_MS = 60_000

export interface ClusterRequest {
  /** Unique on the machine; part of every name that the run creates. */
  readonly runId: string
  readonly systemName: string
  readonly system: System
  /** An image reference that replaces the system's default image: one for all nodes, or `NODE=IMAGE,…`. */
  readonly image?: string
  /** One version for all nodes, or `NODE=VERSION,…`. Defaults to the system's default version. */
  readonly version?: string
  readonly nodes: number
  readonly options: OptionValues
  /**
   * Maps each planned fault to the abilities that it needs. If this machine lacks one, `up` fails before any node
   * starts.
   */
  readonly needs?: Readonly<Record<string, readonly Ability[]>>
  /** Whether to read the assertions that real processes report through an Antithesis SDK. */
  readonly hasAssertions?: boolean
  /** The paths that the run will ask `readFiles` for: those of the system, the test and the options. */
  readonly logPaths?: { readonly files: readonly string[]; readonly keep: readonly string[] }
  /** Shows a progress message to the user. */
  readonly progress: PrintProgress
  /** Aborts the start. Everything created so far is removed before `up` rejects. */
  readonly signal: AbortSignal
}

export interface ExitSubscription {
  /** Waits until all exits so far have been reported. Absent if exits are reported immediately. */
  flush?(): Promise<void>
  stop(): void
}

/** How to reach a node that stays running after schism has exited. */
export interface KeptNode {
  readonly node: string
  readonly address: string
  /** The command that opens a shell in the node's container. */
  readonly shell: string
}

/** The address of a container, for users who drive the cluster from their own code. */
export interface ContainerAddress {
  readonly name: string
  readonly role: string
  readonly service?: string
  readonly isHelper: boolean
  readonly host: string
  /** The TCP ports on which the container is listening. */
  readonly ports: readonly number[]
}

/** How a process reaches containers whose addresses it cannot route to (`docker/tunnel/proxy.ts`). */
export interface TunnelRoute {
  /** The proxy's ports on the loopback interface. */
  readonly proxyPort: number
  readonly dataPort: number
  readonly addresses: readonly string[]
}

/** For users who drive a cluster from their own code. Covers helpers too. */
export interface ContainerAccess {
  list(): Promise<readonly ContainerAddress[]>
  /**
   * Returns the route for `redirectSockets` in another process, or undefined if the containers are directly reachable.
   */
  findRoute(): TunnelRoute | undefined
  /** The last lines that a container has printed, across restarts. */
  readLog(name: string, lines: number): Promise<readonly string[]>
  /** Runs a command in a container and returns its output, like `Cluster.exec`. */
  exec(name: string, argv: readonly string[]): Promise<string>
  /** @throws EnvironmentError if this machine lacks what a fault needs */
  requireAbilities(fault: string, needs: readonly Ability[]): Promise<void>
}

export type Outage = Extract<Observation, { readonly kind: 'outage' }>

/** Monitors the controller's connection to a cluster that runs outside its own process. */
export interface ConnectionMonitor {
  /** Aborts with an EnvironmentError when contact is lost for good. */
  readonly lost: AbortSignal
  /** Reports each outage when it ends. @returns a function that stops watching */
  watch(onOutage: (outage: Outage) => void): () => void
  /** Waits until the cluster answers or contact is lost. By then, all earlier outages have been reported. */
  confirm(): Promise<void>
}

export interface LinkUse {
  /** The messages or packets that were sent while the link was open. */
  readonly messages: number
  /** Those of them that came from a timer, like heartbeats: their sender had not just received something. */
  readonly unprompted: number
}

/** A connection that this node still had, although its peer has forgotten it in a power failure. */
export interface HalfOpenConnection {
  readonly node: string
  /** Set if it has now been reset: how long the node would have waited for its keepalive. */
  readonly skippedMs?: number
}

export interface RunningCluster extends Cluster, LogAccess {
  /** Lists the half-open connections, and resets those whose next keepalive is further away than this. */
  skipKeepalives?(beyondMs: number, resetsAll: boolean): Promise<readonly HalfOpenConnection[]>
  /** On virtual time: waits briefly for a moment at which all nodes are idle. Later runs may continue from there. */
  awaitIdle?(): Promise<void>
  /** On virtual time: raises the limit of system calls, because the final reads go on beyond the settling time. */
  allowLongerRun?(): void
  /** For programs on virtual time: prepares a second process for each node, which makes its restart cheap. */
  parkSpares?(): Promise<void>
  /** The assertions that the run was expected to reach. */
  listAssertions?(): readonly ExpectedAssertion[]
  /** Whether a program has written the `antithesis_setup` record, even one that has ended since. */
  isSetUp?(): Promise<boolean>
  readonly contact?: ConnectionMonitor
  /** Stand-ins for the system's clients, if those must run inside the cluster. */
  readonly clients?: System['clients']
  readonly setUp?: System['setUp']
  /** Runs one of the system's `commands` where its clients run. */
  readonly runCommand?: (name: string, node: string, signal: AbortSignal) => Promise<unknown>
  /** Absent if the nodes are not containers. */
  readonly access?: ContainerAccess
  /** Describes the environment for the report: engine, kernel, image and subnet. */
  readonly facts: Readonly<Record<string, string>>
  /**
   * Waits until the system is ready, polling every 50 ms.
   * @throws NotReady with the last log lines, after `deadlineMs` or when a node's process exits
   */
  awaitReady(deadlineMs: number, signal: AbortSignal): Promise<void>
  /**
   * Starts to report crashes and protocol violations of nodes to `observe`. Absent if schism does not run the nodes.
   */
  watchNodes?(observe: (observation: Observation) => void): ExitSubscription
  /** The last lines that a node's current process has printed. */
  readOutput?(node: string): Promise<readonly string[]>
  /** The load per core of the busiest machine that runs nodes. Absent if that is always this machine. */
  readLoad?(): Promise<number>
  /** Counts the messages sent so far. Absent unless schism itself delivers them. */
  countMessages?(): Observation
  /** What one node has sent to another so far. Absent unless schism itself carries the traffic. */
  readLink?(link: Link): Promise<LinkUse>
  /** Adds observations to the history that are only available at the end of the run. */
  finish?(observe: (observation: Observation) => void): Promise<void>
  /**
   * Decodes the captured traffic and disk writes, and adds them to the logs in the folder. It also works after `down`.
   * @param visible of what it cannot decode, and so cannot mask, it keeps only these texts
   */
  saveTraffic?(folder: string, visible?: readonly string[]): Promise<void>
  /** Writes `<node>.log` for each node into the folder: all output, with timestamps, across restarts. */
  saveLogs(folder: string): Promise<void>
  /** Restarts all nodes as a new cluster, with empty data. Absent if nodes have state outside their data folders. */
  reset?(): Promise<void>
  /**
   * Leaves the nodes running until `schism clean`; call it instead of `down`. Absent if nodes cannot outlive this
   * process.
   */
  keep?(): Promise<readonly KeptNode[]>
  /** Removes everything that this run created. Idempotent. @throws EnvironmentError naming what could not be removed */
  down(): Promise<void>
}

/** Provides a run with its clock and its cluster, either real or simulated. */
export interface Environment {
  /** The run's clock: real or simulated time. */
  readonly clock: Clock
  /** The wall-clock time at which `clock` was zero; absent for simulated time. */
  readonly origin?: Date
  /** Resets `clock` to zero and returns the new origin. Absent for simulated time. */
  restart?(): Date
  /** Advances the clock until `work` settles. In a simulation, timers fire only during this call. */
  drive<T>(work: Promise<T>): Promise<T>
  up(request: ClusterRequest): Promise<RunningCluster>
}

/** An environment that uses real time, for clusters that are not simulated. */
export const realEnvironment = (starter: ClusterStarter, clock = realClock()): Environment => {
  return {
    clock,
    origin: wallTime(),
    restart: () => {
      clock.restart()
      return wallTime()
    },
    drive: (work) => work,
    up: async (request) => {
      for (const driver of request.system.drivers ?? []) await driver.load(request)
      return starter.up(request)
    },
  }
}

/** The names of everything that a clean-up removed. */
export interface CleanReport {
  readonly containers: readonly string[]
  readonly networks: readonly string[]
  readonly volumes: readonly string[]
  readonly folders: readonly string[]
  readonly images: readonly string[]
  readonly cacheEntries: readonly string[]
}

/** The result of checking one requirement or optional feature of a backend on this host. */
export interface SupportCheck {
  readonly name: string
  /** `missing` prevents all runs; `limited` only rules out some faults. */
  readonly state: 'ok' | 'limited' | 'missing'
  /** A one-line message with the result of the check, and the remedy if it failed. */
  readonly says: string
}

export interface ClusterStarter {
  up(request: ClusterRequest): Promise<RunningCluster>
}

/** The nodes and helpers that clients connect to. */
export const listServingNodes = ({ nodes, helpers = [] }: Cluster): readonly ClusterNode[] =>
  [...nodes, ...helpers].filter(({ serves }) => serves)

/** @throws EnvironmentError when there is no such node */
export const findNode = <N extends { readonly name: string }>(nodes: readonly N[], name: string): N => {
  const node = nodes.find((candidate) => candidate.name === name)
  if (node === undefined) throw new EnvironmentError(`no node is called ${name}`)
  return node
}

/** A node that this process reaches at its address inside the cluster. */
export const toClusterNode = (peer: Peer): ClusterNode => ({
  ...peer,
  endpoint: (port) => ({ host: peer.address, port }),
})
