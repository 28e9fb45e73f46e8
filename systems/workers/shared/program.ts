/** The interface between a worker process and the program that uses the library under test. */
import type { Call, Effect, Json, Key, OptionValues } from '../../../harness/index.ts'

/** Where a worker finds its database. */
export type DatabaseAddress =
  | { readonly kind: 'none' }
  /** The URL always leads to the primary. A failover breaks the open connections. */
  | { readonly kind: 'postgres'; readonly url: string }
  /** Options for ioredis: one entry for each independent server, or a single entry that names the Sentinels. */
  | { readonly kind: 'redis'; readonly servers: readonly RedisAddress[] }

export type RedisAddress =
  | { readonly host: string; readonly port: number }
  | {
      readonly name: string
      readonly sentinels: readonly { readonly host: string; readonly port: number }[]
    }

export interface WorkerContext<O = OptionValues> {
  /** The node's name, such as `w1`. It stays the same after a restart. */
  readonly node: string
  /** The name of this process, such as `w1.2` after the first restart. */
  readonly process: string
  /** The system's options in this run. */
  readonly options: O
  /** A folder that all workers share. It survives kills, and disk faults leave it alone. */
  readonly sharedFolder: string
  /** The URL of the PostgreSQL primary. @throws if the system has another database */
  postgres(): string
  /** Options for ioredis, one entry for each independent Redis. @throws if the system has another database */
  redis(): readonly RedisAddress[]
  /** Imports one of the system's `packages`, for a program that has no types for it. */
  load<T>(name: string): Promise<T>
  /** Appends an effect to the journal. Once this returns, the effect survives a kill. @returns its `seq` */
  record(key: Key, type: string, value?: Json): number
  /** The effects that all workers have recorded under the key so far. */
  effects(key: Key): readonly Effect[]
  /** Throws an error that completes the operation as `fail`. Use it only if the operation certainly did not happen. */
  fail(reason: string): never
  /** Like `fail`, but the library has answered with a no. The operation keeps `value`, and counts as a sign of life. */
  refuse(value: unknown): never
}

export interface WorkerRequest {
  /** Identifies the client. A client that reconnects gets a new number. */
  readonly client: number
  /** Aborts when the client gives up. */
  readonly signal: AbortSignal
}

export interface RunningWorker<C extends Call = Call> {
  /**
   * Performs a client's call and returns the value that completes it. An error is `info`, unless it comes from `fail`.
   */
  invoke(call: C, request: WorkerRequest): Promise<C['value']>
  /** Throws unless the library can reach its database. */
  ready?(): Promise<unknown>
  /** Shuts the library down in an orderly way, after SIGTERM. */
  stop?(): Promise<unknown>
}

/**
 * The default export of a worker's file. It starts the library. If it throws, for example because the database is still
 * down, a new process tries again.
 */
export type WorkerProgram<C extends Call = Call, O = OptionValues> = (
  context: WorkerContext<O>,
) => Promise<RunningWorker<C>>

/** What schism tells a worker process on its command line. */
export interface WorkerArguments {
  readonly node: string
  readonly options: OptionValues
  readonly port: number
  readonly sharedFolder: string
  readonly database: DatabaseAddress
  /** Patroni's nodes. The worker then forwards a local port to their primary. */
  readonly patroni?: readonly string[]
}
