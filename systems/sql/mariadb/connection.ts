/**
 * A connection to MariaDB without retries and reconnections. Closing does not wait for the server, which may be paused
 * or gone.
 */
import { connect, type Socket } from 'node:net'
import mysql from 'mysql2/promise'
import { type ClusterNode, DefiniteError } from '../../../harness/index.ts'
import { CONNECT_LIMIT_MS, type Row, type Connection as SqlConnection, type Statement } from '../connection.ts'
import { classifyError } from './errors.ts'
import { DATABASE, SERVER_PORT, USER } from './nodes.ts'

export interface Login {
  readonly user: string
  readonly password?: string
  readonly database?: string
}

const own: Login = { user: USER, database: DATABASE }

export class Connection implements SqlConnection {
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

  async begin(): Promise<void> {
    await this.run({ name: 'begin', text: 'START TRANSACTION' })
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
