/**
 * What every backend implements. A backend runs the nodes of a system: in containers, in the simulation, on virtual
 * time, as plain processes, or not at all because they already run. `choose.ts` picks one, and `cluster.ts` describes
 * what it starts.
 */
import type { BackendName, BackendTraits } from '../../results/contracts/backends.ts'
import type { RunRecord, RunSpec, SystemSpec } from '../../results/contracts/run.ts'
import type { RunParameters } from '../../results/contracts/run-parameters.ts'
import type { Catalog } from '../base/catalog.ts'
import type { HelperProcess } from '../base/platform.ts'
import type { Ability } from '../plugin/capabilities/abilities.ts'
import type { ClusterNode } from '../plugin/members.ts'
import type { System } from '../plugin/system.ts'
import type { BackendNeeds } from '../plugin/test.ts'
import type {
  CleanReport,
  ClusterRequest,
  ClusterStarter,
  Environment,
  RunningCluster,
  SupportCheck,
} from './cluster.ts'
import type { RunControls, ShellRequest, StoppedRun } from './controls.ts'
import type { BackendCache } from './memory.ts'
import type { PortRange } from './shared/agent/addresses.ts'
import type { ProgramRun } from './shared/maelstrom/processes.ts'

/**
 * Tells another process how to load a system. Without `data`, the system is the default export of `file`. With `data`,
 * that export is a function, which is called with `data` and the catalog.
 */
export interface SystemSource extends BackendNeeds {
  readonly file: string
  readonly data?: object
  /** The name of the client protocol that the catalog must include. */
  readonly protocol?: string
  /** The file of a user's test, which has that protocol. */
  readonly test?: string
  /** The hosts that this test answers for. */
  readonly outsideHosts?: readonly string[]
  /** What follows the protocol's name in `--client`, such as the command of `stdio`. */
  readonly command?: string
}

/** How clients use TLS. The certificates and the key are PEM texts. */
export interface TlsSettings {
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  /** Whether the client must ask for TLS before the handshake, as in PostgreSQL's protocol. */
  readonly asksAsPostgres: boolean
}

/** Servers that already run. */
export interface RunningHosts {
  readonly tls?: TlsSettings | undefined
  readonly nodes: readonly ClusterNode[]
  /** Removes the data that a run has written to a node. */
  removeData(cluster: RunningCluster, node: ClusterNode): Promise<void>
}

/** A user's machine that schism reaches with `ssh`. */
export interface Machine {
  /** `[USER@]HOST`, as `ssh` takes it. */
  readonly destination: string
  /** The file that replaces the user's usual ssh configuration. */
  readonly sshConfig?: string
  /** The node that it runs. Default: the next one. */
  readonly node?: string
  /** Its IPv4 address for nodes and clients. Default: the one at which `ssh` arrives. */
  readonly address?: string
}

/** How to find and handle nodes that already run. The commands are for a root shell on a node's host. */
export interface Attachment {
  /** The node is the process that listens on this TCP port. */
  readonly port: number
  readonly startCommand?: string
  readonly logCommand?: string
}

/** Machines on which schism starts the nodes of a system, or attaches to them. */
export interface SshHosts {
  readonly machines: readonly Machine[]
  /** The only ports that clients and network faults touch. */
  readonly ports: readonly PortRange[]
  readonly attachment?: Attachment
  readonly tls?: TlsSettings | undefined
  /** The faults that cannot act there although the hosts have their abilities, each with the reason. */
  readonly refusedFaults: ReadonlyMap<string, string>
  /** The data types whose clients the system has lost, because they would see the data of earlier runs. */
  readonly refusedDataTypes: readonly string[]
}

/** The system under test. It has exactly one of `source`, `program` and `hosts`. */
export interface Target {
  /** Stored with each run, so that another process can load the same system. */
  readonly spec: SystemSpec
  readonly system: System
  /** The caller's catalog, with this system added. */
  readonly catalog: Catalog
  /** Present if the nodes come from container images, or from a reference system. */
  readonly source?: SystemSource
  /** The compose files and env files that describe the system. Some may not exist. */
  readonly files?: readonly string[]
  /** Present for `--program`. Describes the program's nodes in one run. */
  readonly program?: (run: RunRecord) => ProgramRun
  /** Present for `--hosts`. */
  readonly hosts?: RunningHosts | SshHosts
}

/** What a user wants to run. Before a run is planned, only the target and the named faults are known. */
export interface RunRequirements extends Partial<Pick<RunSpec, 'faults' | 'nodes' | 'schedule'>> {
  readonly target: Target
}

export interface ProbeRequest {
  /** Whether the runs need more than programs do. */
  readonly hasServers: boolean
  /** If given, the backend also checks that the user's own program can run on this host. */
  readonly target?: Target
  /** If given, the backend first builds what it needs to try its abilities. */
  readonly building?: Pick<ClusterRequest, 'progress' | 'signal'> | undefined
}

/** Another machine that executes a backend's jobs, because this host cannot. */
export interface RemoteHost {
  /** How many runs it can execute at once. */
  readonly processors: number
  /** Whether the user's program would get another runtime there, without the packages of this host. */
  replacesRuntime(target: Target): boolean
  /** @throws UsageError if it cannot run the target; EnvironmentError */
  open(request: WorkspaceRequest): Promise<RemoteWorkspace>
}

export interface WorkspaceRequest extends Pick<ClusterRequest, 'progress' | 'signal'>, Pick<OpenOptions, 'advise'> {
  readonly target: Target
  /** One of the runs. */
  readonly run: RunSpec
  /** The user's files that the runs name. */
  readonly files: readonly string[]
  /** The working folder and the store, as absolute paths. */
  readonly cwd: string
  readonly store: string
  /** Whether the user will open a shell there. */
  readonly isInspected: boolean
}

/** A place on a remote host that has schism and copies of the user's files. `toContainerPath` gives their paths. */
export interface RemoteWorkspace {
  /** @param module the helper's main module, such as `harness/executor/runner-main.js` */
  fork(module: string, onMessage: (message: never) => void): HelperProcess
  hasEnded(): boolean
  close(): Promise<void>
}

export interface OpenOptions {
  readonly controls: RunControls
  /** Given in a search. Wraps a starter so that consecutive runs share their cluster where that is safe. */
  readonly reuse?: ((starter: ClusterStarter) => ClusterStarter) | undefined
  /** Given if the run may share its beginning with earlier runs. */
  readonly memory?: BackendCache | undefined
  /** Returns the end of an error message that names another backend for this run; empty if there is none. */
  advise(): string
}

export interface CleanOptions {
  /** Also removes the runs of other live processes. */
  readonly all: boolean
  /** Also removes what was kept on purpose: clusters that were left running, and caches. */
  readonly kept?: boolean
}

/** A duration of `overheadMs` + time limit / `speed`. */
interface DurationEstimate {
  readonly overheadMs: number
  readonly speed: number
}

/** A backend's module is small, and loads the code that runs nodes only when it is needed. */
export interface Backend extends BackendTraits {
  readonly name: BackendName
  /** The usual duration of a run. */
  readonly cost: DurationEstimate
  /** After this time a run counts as stuck. The overhead must allow for building images in the first run. */
  readonly deadline: DurationEstimate
  /** The time that an interrupted run gets to heal its faults and remove its nodes, ms. Default: 90 s. */
  readonly stopMs?: number
  /** Whether the nodes can outlive the run, for `--keep-cluster`. */
  readonly canKeepCluster?: true
  /** The default time limits of a hunt: for the whole search, for minimizing a violation, and for each run. */
  readonly hunt: {
    readonly budgetMs: number
    readonly shrinkMs: number
    readonly timeLimitS: number
  }
  /** How many seeds are worth trying before a violation counts as gone: for a finding, and before minimizing. */
  readonly seeds: { readonly finding: number; readonly shrink: number }
  /** Defaults that differ from those in `results/contracts/run-parameters.ts`. */
  defaults?(target: Target): Partial<RunParameters>
  /** The abilities that faults can use on this target, if the host allows them too. */
  listAbilities(target: Pick<Target, 'program'> & Partial<Pick<Target, 'hosts' | 'system'>>): readonly Ability[]
  /**
   * Says why no host could run this here, without looking at the host or starting anything.
   * @returns a sentence without its subject, such as "cannot simulate etcd"; undefined if the backend accepts
   */
  refuse(demand: RunRequirements): string | undefined
  /** Checks this host. A `missing` check rules out every run, and a `limited` one rules out the ability of its name. */
  probe(request: ProbeRequest): Promise<readonly SupportCheck[]>
  /** Tries which of the abilities this host allows. Absent if every host allows all of them. */
  probeAbilities?(request: ProbeRequest): Promise<readonly SupportCheck[]>
  /** The thorough checks of `schism doctor`. Absent if the backend needs nothing from the host. */
  examine?(context: Pick<ClusterRequest, 'progress' | 'signal'>): Promise<readonly SupportCheck[]>
  /** Checks a user's own machines. Absent if the backend runs nothing there. */
  examineMachines?(machines: readonly Machine[], signal: AbortSignal): Promise<readonly SupportCheck[]>
  /** Undoes what dead runs have left on them, and returns those that needed it. @throws EnvironmentError */
  repairMachines?(machines: readonly Machine[]): Promise<readonly string[]>
  /** Returns the machine that executes the jobs; undefined if that is this host. Absent if it always is. */
  findRemoteHost?(request: ProbeRequest): Promise<RemoteHost | undefined>
  /** Prepares a run that the backend has accepted. @throws EnvironmentError if this host cannot run it */
  open(run: RunRecord, target: Target, options: OpenOptions): Promise<Environment>
  /** Opens a shell beside the nodes of a stopped run. Present if `isInspectable`. @returns the shell's exit code */
  openShell?(stopped: StoppedRun, request: ShellRequest): Promise<number>
  /** Removes what dead processes have left on this host. @throws EnvironmentError naming what could not be removed */
  clean(options: CleanOptions): Promise<Partial<CleanReport>>
}

export const MINUTE_MS = 60_000
