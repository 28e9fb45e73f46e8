/**
 * Clients for user-defined systems, such as those in a compose file: `--client NAME`. A protocol describes its
 * clients like a system in `systems/` does, but for any system that speaks the protocol.
 */
import type { Call } from '../../checkers/core/history/history.ts'
import type { Client, ClientContext } from './client.ts'
import type { DataType, DataTypes } from './data-types.ts'
import type { Options } from './options.ts'
import type { Driver } from './packages.ts'
import type { System, WallTime } from './system.ts'

/** A node that the protocol's clients connect to. */
export interface Target extends ClientContext {
  /**
   * The node to connect to. Its `endpoint` method ignores the requested port and returns the client port, as for all
   * nodes of this cluster.
   */
  readonly node: ClientContext['node']
  /** The container's environment variables, such as user names, database names and passwords. */
  readonly environment: Readonly<Record<string, string>>
  /** The node's argv, including its image's entry point and the words of any shell script in it. */
  readonly command: readonly string[]
  /** The argument in `--client NAME:ARGUMENT`; '' if absent. */
  readonly argument: string
  /** With `--hosts`: a name under which this run must keep all its data, such as a schema or a prefix of keys. */
  readonly namespace?: string
  /** With a protocol that `runs` something: all containers of the compose file, with their own ports. */
  readonly containers?: readonly {
    readonly node: ClientContext['node']
    /** Its names in the network. */
    readonly names: readonly string[]
    /** The first port that it declares. */
    readonly port: number | undefined
  }[]
}

/** Opens one client. If this fails, the operation completes as `fail`. */
export type OpenTarget<C extends Call = Call> = (target: Target) => Promise<Client<C>>

export interface Protocol {
  /** One line for `schism list`. */
  readonly summary: string
  /**
   * Set if the clients use a whole compose file instead of one port: they run the `actions` of a test file, or
   * `commands` inside the containers. All services start then, and `--service` has a default.
   */
  readonly runs?: 'actions' | 'commands'
  /** The port to use if a node exposes several. */
  readonly port?: number
  /** The argument in `--client NAME:ARGUMENT`; absent: the protocol takes none. */
  readonly argument?: {
    readonly name: string
    readonly required: boolean
    /** The argument is a secret, so runs record the name of a variable in its place. */
    readonly isSecret?: true
  }
  /** The drivers that the clients load. A run installs them before the cluster starts. */
  readonly drivers?: readonly Driver[]
  readonly clients: { readonly [T in DataType]?: OpenTarget<DataTypes[T]> }
  /** A client for the data type of a user's own workload. */
  openOther?(type: string): OpenTarget
  /** As in a system. The contexts of the request are targets. */
  readonly setUp?: System['setUp']
  readonly options?: Options
  /** The claims to check if `--promise` is not given. Default: linearizability. */
  readonly claims?: System['claims']
  /** Deletes the data in the target's namespace. */
  removeData?(target: Target): Promise<void>
  /**
   * Finds credentials that are not in the environment variables but in the node's command or a file, and returns them
   * as variables. Called once, on a running node.
   */
  login?(target: Target): Promise<Readonly<Record<string, string>>>
  /**
   * Returns once a node serves clients, after creating what they need, such as tables. Polled, also after faults.
   * @throws the reason why the node is not ready yet; UsageError or BrokenClient if it never will be
   */
  ready(target: Target, signal: AbortSignal): Promise<void>
  /** Matches the server's error for a missing or wrong password. */
  readonly refusal?: RegExp
  /** Whether a node reports itself as leader. Absent: the protocol cannot tell. */
  isPrimary?(target: Target, signal: AbortSignal): Promise<boolean>
  /** Servers may not support `isPrimary`, so it is called only with `--ask-leader`. */
  readonly isLeaderOptional?: true
  /** The node's wall clock as the system reports it. */
  wallTime?(target: Target, signal: AbortSignal): Promise<WallTime | undefined>
}
