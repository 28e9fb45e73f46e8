/** A connection to one instance, without retries and queues. */
import type { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { type ClusterNode, DefiniteError, defineDriver } from '../../harness/index.ts'
import { type TimeoutOptions, withTimeout } from '../shared/health.ts'
import { PORT } from './nodes.ts'

/** The part of the driver that schism uses; it comes without types. */
interface Driver extends EventEmitter {
  readonly socket?: Socket
  connect(): Promise<void>
  eval(expression: string, ...values: unknown[]): Promise<readonly unknown[]>
}

export const tarantoolDriver = defineDriver<new (options: object) => Driver>('tarantool-driver', '3.1.0', '2026-12-28')

/** One operation of a transaction: its name and arguments. */
export type TxnOperation = readonly [name: string, ...values: unknown[]]

export class TarantoolConnection {
  private constructor(private readonly driver: Driver) {}

  static async open(node: ClusterNode, limits: TimeoutOptions): Promise<TarantoolConnection> {
    const Connection = await tarantoolDriver.load()
    const driver = new Connection({
      ...node.endpoint(PORT),
      lazyConnect: true,
      enableOfflineQueue: false,
      retryStrategy: null,
    })
    driver.on('error', () => {})
    const connection = new TarantoolConnection(driver)
    await withTimeout(
      limits,
      () => connection.close(),
      () => driver.connect(),
    )
    return connection
  }

  /**
   * Runs a transaction and returns the result of each operation.
   * @throws the driver's error, which has a message but no code
   */
  async transact(isConfirmed: boolean, operations: readonly TxnOperation[]): Promise<readonly unknown[]> {
    const [seen] = await this.driver.eval('return transact(...)', isConfirmed, operations)
    return seen as readonly unknown[]
  }

  /** Evaluates a Lua expression. */
  async ask<T>(expression: string): Promise<T> {
    const [answer] = await this.driver.eval(`return ${expression}`)
    return answer as T
  }

  close(): void {
    this.driver.socket?.destroy()
  }
}

/** The errors that prove that a transaction was rolled back, or never began (src/box/errcode.h). */
const rolledBack: readonly RegExp[] = [
  /^Quorum collection for a synchronous transaction is timed out/,
  /^A rollback for a synchronous transaction is received/,
  /read-only/,
  // The instance is starting.
  /attempt to call global 'transact'/,
  /^Execute access to universe '' is denied/,
  /^Instance bootstrap hasn't finished yet/,
  // The driver was not connected, so it sent nothing.
  /^Connection not established yet!/,
]

/**
 * Returns a DefiniteError (`fail`) if the transaction certainly had no effect. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown =>
  error instanceof Error && rolledBack.some((text) => text.test(error.message))
    ? new DefiniteError(error.message)
    : error
