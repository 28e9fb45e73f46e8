/** Clients: they send a workload's calls to the tested system. */
import type { Call } from '../../checkers/core/history/history.ts'
import type { Json } from '../../checkers/shared/fault-events.ts'
import type { Cluster } from './cluster.ts'
import type { DataType, DataTypes } from './data-types.ts'
import type { ClusterNode } from './members.ts'
import type { Options, OptionValues } from './options.ts'

/** One connection of one logical process. A client never retries and never reconnects on its own. */
export interface Client<C extends Call = Call> {
  /**
   * Performs one call and returns the value that completes it (`ok`). Throw `DefiniteError` if the call certainly did
   * not and will not happen (`fail`). Any other error means that it may have happened (`info`), unless the workload
   * lists `call.f` as safe. `signal` aborts at the operation's timeout.
   */
  invoke(call: C, signal: AbortSignal): Promise<C['value']>
  close(): Promise<void>
  /**
   * Additional operations that are safe on this system, meaning that they have no effect if they get no response. An
   * example is a `dequeue` whose message the broker delivers again unless the client acknowledges it.
   */
  readonly safe?: readonly C['f'][]
  /**
   * For a client that may call nodes other than its own, such as the primary: returns the name of the node that it sent
   * the latest call to. Join several names with `+`, and return undefined if nothing was sent. schism asks when the
   * call completes or times out, and reports show this node in place of the client's own. It must not throw.
   */
  servedBy?(): string | undefined
  /**
   * For a client that chooses among several ways to perform a call: returns the statements that it has sent for the
   * latest call. schism asks when the call completes or times out, records them, and shows them in proofs. It must not
   * throw.
   */
  sent?(): readonly string[]
}

export interface ClientContext<O extends Options = Options> {
  readonly cluster: Cluster
  /** The node of this client. Clients are spread evenly over the nodes that serve clients. */
  readonly node: ClusterNode
  /** The system's options in this run. */
  readonly options: OptionValues<O>
  /** Operation timeout, ms; absent outside a run. */
  readonly timeoutMs?: number
  /** Absent outside a run. */
  readonly session?: Session
  /** The `state` that the system's `setUp` returned for this run. */
  readonly setup?: Json
}

export interface SetupRequest<O extends Options = Options> {
  /** One context for each node that serves clients. */
  readonly contexts: readonly ClientContext<O>[]
  /** The data type of the run's workload. */
  readonly dataType: DataType
  /** A number that is derived from the seed of the run. */
  readonly seed: number
  /** The run's visit, if its test has several. */
  readonly visit?: string
}

/** What a system has created for one run. */
export interface Setup {
  /**
   * The definition of each object by its name. A proof shows the definitions of the names that its statements mention.
   */
  readonly definitions: Readonly<Record<string, string>>
  /** Every client of the run gets this value as `setup`. */
  readonly state: Json
}

/**
 * State that a process keeps when it reopens its client after an error or moves to another node, such as a session
 * token. A process whose operation timed out is retired, and its replacement starts with an empty session.
 */
export type Session = Map<string, unknown>

/** Opens one client. If this fails, the operation completes as `fail`, because nothing was sent. */
export type OpenClient<C extends Call = Call, O extends Options = Options> = (
  context: ClientContext<O>,
) => Promise<Client<C>>

/** One client per data type that the system supports. */
export type Clients<O extends Options = Options> = {
  readonly [T in DataType]?: OpenClient<DataTypes[T], O>
}
