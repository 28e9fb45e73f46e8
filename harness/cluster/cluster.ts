/**
 * What a run needs of any kind of cluster: start it, wait until it serves, keep its logs, remove it. Containers and a
 * simulation are interchangeable.
 */

import type { Observation } from '../../checkers/shared/fault-events.ts'
import { type Clock, realClock, wallTime } from '../clock.ts'
import { EnvironmentError } from '../errors.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { ClusterNode } from '../plugin/members.ts'
import type { OptionValues } from '../plugin/options.ts'
import type { System } from '../plugin/system.ts'

export interface ClusterRequest {
  /** Unique on the machine; part of every name that the run creates. */
  readonly runId: string
  readonly systemName: string
  readonly system: System
  /** An image reference that replaces the system's own, for all nodes or by node. */
  readonly image?: string
  /** For all nodes or by node; absent: the system's usual one. */
  readonly version?: string
  readonly nodes: number
  readonly options: OptionValues
  /** Fault → what it needs. If the machine lacks some of it, the start fails before any node runs. */
  readonly needs?: Readonly<Record<string, readonly Ability[]>>
  /** Shows a line to the user who waits. */
  readonly progress: (line: string) => void
  /** Aborts the start; what it has created is removed before `up` rejects. */
  readonly signal: AbortSignal
}

export interface NodeWatch {
  /** Returns when all processes that have ended by now are reported. Absent if they are reported at once. */
  flush?(): Promise<void>
  stop(): void
}

/** How to reach a node after schism has ended. */
export interface KeptNode {
  readonly node: string
  readonly address: string
  /** The command that opens a shell in it. */
  readonly shell: string
}

/** A container as a user's own driver reaches it. */
export interface ContainerAddress {
  readonly name: string
  readonly role: string
  readonly service?: string
  readonly isHelper: boolean
  readonly host: string
  /** The TCP ports on which it listens now. */
  readonly ports: readonly number[]
}

/** How a process reaches containers whose addresses it cannot route to (`docker/tunnel/proxy.ts`). */
export interface Route {
  /** The proxy's ports on the loopback interface. */
  readonly proxyPort: number
  readonly dataPort: number
  readonly addresses: readonly string[]
}

/** For users who drive a cluster from their own code. Covers helpers too. */
export interface ContainerAccess {
  list(): Promise<readonly ContainerAddress[]>
  /** For `redirectSockets` in another process; undefined if it reaches the containers directly. */
  findRoute(): Route | undefined
  /** The last lines that a container has printed, across restarts. */
  readLog(name: string, lines: number): Promise<readonly string[]>
  /** As `Cluster.exec`. */
  exec(name: string, argv: readonly string[]): Promise<string>
  /** @throws EnvironmentError if this machine lacks what a fault needs */
  requireAbilities(fault: string, needs: readonly Ability[]): Promise<void>
}

export type Outage = Extract<Observation, { readonly kind: 'outage' }>

/** The controller's contact with a cluster that does not run in its own process. */
export interface Contact {
  /** Aborts with an EnvironmentError when contact is lost for good. */
  readonly lost: AbortSignal
  /** Reports each outage when it ends. @returns a function that stops it */
  watch(onOutage: (outage: Outage) => void): () => void
  /** Returns when the cluster has answered, or contact is lost. All outages until now are reported by then. */
  confirm(): Promise<void>
}

export interface RunningCluster extends Cluster {
  readonly contact?: Contact
  /** Absent if the nodes are not containers. */
  readonly access?: ContainerAccess
  /** For the report: engine, kernel, image and digest, subnet. */
  readonly facts: Readonly<Record<string, string>>
  /**
   * Returns when the system serves. Asks it every 50 ms.
   * @throws NotReady after `deadlineMs`, or when a node's process ended, with its last lines
   */
  awaitReady(deadlineMs: number, signal: AbortSignal): Promise<void>
  /**
   * Reports from now on each process that ends by itself, and each program that breaks the protocol. Absent if schism
   * does not run the processes.
   */
  watchNodes?(observe: (observation: Observation) => void): NodeWatch
  /** The last lines that a node's current process has printed. */
  readOutput?(node: string): Promise<readonly string[]>
  /** The load per core of the busiest machine that runs nodes. Absent if that is always this machine. */
  readLoad?(): Promise<number>
  /** The messages so far, where schism carries them. */
  countMessages?(): Observation
  /** Adds to the history what is known only at the end. */
  finish?(observe: (observation: Observation) => void): Promise<void>
  /** Writes `<node>.log` for each node into the folder: all output, with times, across restarts. */
  saveLogs(folder: string): Promise<void>
  /** Starts all nodes again as a new cluster, with empty data. Absent if the nodes keep more than their data. */
  reset?(): Promise<void>
  /** Instead of `down`: leaves the nodes running until `schism clean`. Absent if they end with this process. */
  keep?(): Promise<readonly KeptNode[]>
  /** Removes everything of this run. Idempotent. @throws EnvironmentError naming what could not be removed */
  down(): Promise<void>
}

/** Where one run takes place. */
export interface Environment {
  /** The time of the run: real, or that of a simulation. */
  readonly clock: Clock
  /** The wall-clock time at which that clock stood at zero; absent where it is no real time. */
  readonly origin?: Date
  /** Sets that clock to zero. @returns the wall-clock time of it; absent where `origin` is */
  restart?(): Date
  /** Runs work to its end; nothing that waits on the clock goes on otherwise. */
  drive<T>(work: Promise<T>): Promise<T>
  up(request: ClusterRequest): Promise<RunningCluster>
}

/** Real time, on a kind of cluster that knows no other. */
export const realEnvironment = (
  kind: Pick<ClusterKind, 'up'>,
  clock = realClock(),
): Environment => {
  return {
    clock,
    origin: wallTime(),
    restart: () => {
      clock.restart()
      return wallTime()
    },
    drive: (work) => work,
    up: (request) => kind.up(request),
  }
}

/** The names of everything that a clean-up removed. */
export interface CleanReport {
  readonly containers: readonly string[]
  readonly networks: readonly string[]
  readonly volumes: readonly string[]
  readonly folders: readonly string[]
  readonly images: readonly string[]
}

/** Something that a kind of cluster needs or can use on this machine. */
export interface Support {
  readonly name: string
  /** `missing` stops every run; `limited` takes away some faults only. */
  readonly state: 'ok' | 'limited' | 'missing'
  /** One line: what was found and, if it is not ok, what to do. */
  readonly says: string
}

export interface ClusterKind {
  up(request: ClusterRequest): Promise<RunningCluster>
  /**
   * Removes what dead controllers left on this machine; with `all` also what other live ones use, and with `kept`
   * also the clusters that were left running on purpose.
   * @throws EnvironmentError naming what could not be removed
   */
  clean(options: { readonly all: boolean; readonly kept?: boolean }): Promise<CleanReport>
  /** @param building first builds the images that the trials need; without them, no ability is reported */
  support(building?: Pick<ClusterRequest, 'progress' | 'signal'>): Promise<readonly Support[]>
}

/** The nodes and helpers that clients connect to. */
export const listServing = ({ nodes, helpers = [] }: Cluster): readonly ClusterNode[] =>
  [...nodes, ...helpers].filter(({ serves }) => serves)

/** @throws EnvironmentError when there is no such node */
export const findNode = <N extends { readonly name: string }>(
  nodes: readonly N[],
  name: string,
): N => {
  const node = nodes.find((candidate) => candidate.name === name)
  if (node === undefined) throw new EnvironmentError(`no node is called ${name}`)
  return node
}
