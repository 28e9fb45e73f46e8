/**
 * A connection to PostgreSQL without retries and reconnections. Closing does not wait for the server, which may be
 * paused or gone.
 */
import { connect, Socket } from 'node:net'
import { Client, type QueryArrayConfig, type QueryArrayResult } from 'pg'
import { type ClusterNode, DefiniteError } from '../../../harness/index.ts'
import {
  CONNECT_LIMIT_MS,
  type Row,
  requireIsolation,
  type Connection as SqlConnection,
  type Statement,
} from '../connection.ts'
import { classifyError } from './errors.ts'
import { SERVER_PORT } from './nodes.ts'

type Endpoint = ReturnType<ClusterNode['endpoint']>

const CANCEL_REQUEST = 80_877_102

/**
 * Asks the server to cancel a connection's running statement, as drivers do on a query timeout. The request goes over a
 * new connection and gets no response (PostgreSQL 15 manual, 55.2.8).
 */
const cancel = (client: Client, endpoint: Endpoint): void => {
  // The cast is needed because the driver's types omit these fields.
  const { processID, secretKey } = client as unknown as Readonly<Record<string, number | null>>
  if (processID == null || secretKey == null) return
  const request = Buffer.alloc(16)
  for (const [at, value] of [request.length, CANCEL_REQUEST, processID, secretKey].entries())
    request.writeInt32BE(value, at * 4)
  connect(endpoint)
    .on('error', () => {})
    .end(request)
}

/**
 * The driver throws from its `data` handler on a malformed response. Catch that, so that it breaks only the connection.
 */
class GuardedSocket extends Socket {
  override emit(event: string | symbol, ...values: unknown[]): boolean {
    if (event !== 'data') return super.emit(event as string, ...values)
    try {
      return super.emit(event as string, ...values)
    } catch (error) {
      this.destroy(new Error(`the driver cannot read the server's answer: ${String(error)}`))
      return true
    }
  }
}

export interface ConnectionOptions {
  readonly limitMs?: number
  /** The isolation level of every transaction, as PostgreSQL names it. */
  readonly isolation?: string
  /** The setting `synchronous_commit`; the server's default if absent. */
  readonly commit?: string
  /** The time after which a statement is cancelled, ms; absent or 0: never. */
  readonly cancelAfterMs?: number
  /** Whether a commit with a warning counts as uncertain (`heeded`) or as successful. */
  readonly warnings?: 'heeded' | 'ignored'
  /** The only schema in which tables are searched and created. */
  readonly schema?: string | undefined
  /**
   * Whether a pooler may stand before the server. It refuses or drops settings of the session, and may give each
   * transaction another session, which lacks the prepared statements.
   */
  readonly mayBePooled?: boolean
  /** The credentials and the database. Defaults to the superuser. */
  readonly login?: { readonly user: string; readonly password?: string; readonly database: string }
}

const DEFAULT_ISOLATION = 'read committed'

const superuser = { user: 'postgres', database: 'postgres' }

export class Connection implements SqlConnection {
  /** The server's warning about the last statement. */
  private warning: string | undefined

  private constructor(
    private readonly client: Client,
    private readonly socket: Socket,
    private readonly endpoint: Endpoint,
    private readonly options: ConnectionOptions,
  ) {
    // Ignore error events. Without a listener, Node would crash if the connection broke between two statements.
    client.on('error', () => {})
    client.on('notice', ({ detail }) => {
      if (detail?.includes(UNREPLICATED) === true) this.warning = detail
    })
  }

  /** Connects to a server. @throws the driver's error if it cannot connect */
  static async open(node: ClusterNode, options: ConnectionOptions = {}): Promise<Connection> {
    const { limitMs = CONNECT_LIMIT_MS, isolation = DEFAULT_ISOLATION, login = superuser } = options
    const settings = {
      ...(options.mayBePooled ? {} : { default_transaction_isolation: isolation }),
      ...(options.schema === undefined ? {} : { search_path: options.schema }),
      ...(options.commit === undefined ? {} : { synchronous_commit: options.commit }),
    }
    const endpoint = node.endpoint(SERVER_PORT)
    const socket = new GuardedSocket()
    const client = new Client({
      ...endpoint,
      stream: () => socket,
      ...login,
      application_name: 'schism',
      options: Object.entries(settings)
        .map(([name, value]) => `-c ${name}=${value.replaceAll(' ', '\\ ')}`)
        .join(' '),
      ssl: false,
      connectionTimeoutMillis: limitMs,
    })
    const connection = new Connection(client, socket, endpoint, options)
    try {
      await client.connect()
      return connection
    } catch (error) {
      connection.close()
      throw error
    }
  }

  async run({ name, text }: Statement, values: readonly (string | number)[] = []): Promise<readonly Row[]> {
    return (
      await this.query({
        name: this.options.mayBePooled ? '' : name,
        text: numberPlaceholders(text),
        values: [...values],
      })
    ).rows
  }

  async begin(): Promise<void> {
    const { isolation = DEFAULT_ISOLATION } = this.options
    // SHOW takes no snapshot, so the transaction still gets that with its first statement.
    const text = `BEGIN ISOLATION LEVEL ${isolation}; SHOW transaction_isolation`
    // The driver returns one result for each statement.
    const results = [await this.query({ text })].flat()
    requireIsolation(isolation, results.at(-1)!.rows[0]?.[0])
  }

  async commit(): Promise<void> {
    const { command } = await this.query({ text: 'COMMIT' })
    // The server answers ROLLBACK when a statement has failed.
    if (command !== 'COMMIT') throw new DefiniteError(`COMMIT answered by ${command}`)
  }

  classifyError(error: unknown): unknown {
    return classifyError(error)
  }

  close(): void {
    void this.client.end()
    this.socket.destroySoon()
  }

  private async query(query: Omit<QueryArrayConfig, 'rowMode'>): Promise<QueryArrayResult> {
    this.warning = undefined
    const { cancelAfterMs = 0 } = this.options
    const timer = cancelAfterMs > 0 ? setTimeout(() => cancel(this.client, this.endpoint), cancelAfterMs) : undefined
    const result = await this.client.query({ ...query, rowMode: 'array' }).finally(() => clearTimeout(timer))
    if (this.warning !== undefined && this.options.warnings !== 'ignored') throw new Error(this.warning)
    return result
  }
}

/**
 * PostgreSQL sends this warning when a commit stops waiting for a standby (syncrep.c). The transaction is then visible,
 * but a failover may lose it.
 */
const UNREPLICATED = 'might not have been replicated'

/** Replaces `?` with PostgreSQL's numbered placeholders: $1, $2, … */
const numberPlaceholders = (text: string): string => {
  let number = 0
  return text.replaceAll('?', () => `$${++number}`)
}
