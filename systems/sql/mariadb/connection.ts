/**
 * A connection to MariaDB without retries and reconnections. Closing does not wait for the server, which may be paused
 * or gone.
 */
import { connect, type Socket } from 'node:net'
import mysql from 'mysql2/promise'
import { type ClusterNode, DefiniteError } from '../../../harness/index.ts'
import {
  CONNECT_LIMIT_MS,
  type Row,
  requireIsolation,
  type Connection as SqlConnection,
  type Statement,
} from '../connection.ts'
import { classifyError } from './errors.ts'
import { DATABASE, SERVER_PORT, USER } from './nodes.ts'

export interface Login {
  readonly user: string
  readonly password?: string
  readonly database?: string
}

const own: Login = { user: USER, database: DATABASE }

export class Connection implements SqlConnection {
  /** In SQL syntax. Without one, transactions have the level of the session. */
  private isolation: string | undefined
  /** MySQL and MariaDB have different names for the variable with the level. */
  private isolationVariable: string | undefined

  private constructor(
    private readonly connection: mysql.Connection,
    private readonly socket: Socket,
  ) {
    // Ignore error events. Without a listener, Node would crash if the connection broke between two statements.
    connection.on('error', () => {})
  }

  /** Connects to a server. @throws the driver's error if it cannot connect */
  static async open(node: ClusterNode, limitMs = CONNECT_LIMIT_MS, login: Login = own): Promise<Connection> {
    // Use our own socket: with the driver's, closing the connection would leave a running statement's promise pending
    // forever.
    const socket = connect({ ...node.endpoint(SERVER_PORT), noDelay: true })
    try {
      const connection = await mysql.createConnection({
        stream: socket,
        ...login,
        connectTimeout: limitMs,
        rowsAsArray: true,
        supportBigNumbers: true,
        bigNumberStrings: true,
      })
      return new Connection(connection, socket)
    } catch (error) {
      socket.destroy()
      throw error
    }
  }

  async run({ text }: Statement, values: readonly (string | number)[] = []): Promise<readonly Row[]> {
    if (this.socket.destroyed) throw new DefiniteError('the connection is closed')
    const [rows] = await this.connection.query({ sql: text, values: [...values] })
    return Array.isArray(rows) ? (rows as unknown as readonly Row[]) : []
  }

  /** Sets the level of all transactions, such as `repeatable-read` or `repeatable read`. */
  isolate(level: string | undefined): this {
    this.isolation = level?.replace('-', ' ')
    return this
  }

  /**
   * A pooler may give each transaction another session, so the level is read inside the transaction. It is set for the
   * session, because no variable shows the level of a single transaction. Neither statement takes a snapshot.
   */
  async begin(): Promise<void> {
    const { isolation } = this
    if (isolation) await this.run({ name: 'level', text: `SET SESSION TRANSACTION ISOLATION LEVEL ${isolation}` })
    await this.run({ name: 'begin', text: 'START TRANSACTION' })
    if (isolation) requireIsolation(isolation, await this.readIsolation())
  }

  private async readIsolation(): Promise<unknown> {
    if (this.isolationVariable === undefined) {
      const rows = await this.run({ name: 'variable', text: "SHOW VARIABLES LIKE 'transaction_isolation'" })
      this.isolationVariable = rows.length > 0 ? 'transaction_isolation' : 'tx_isolation'
    }
    const [row] = await this.run({ name: 'read-level', text: `SELECT @@session.${this.isolationVariable}` })
    return row?.[0]
  }

  async commit(): Promise<void> {
    await this.run({ name: 'commit', text: 'COMMIT' })
  }

  classifyError(error: unknown): unknown {
    return classifyError(error)
  }

  close(): void {
    this.socket.destroySoon()
  }
}
