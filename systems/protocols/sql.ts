/** Code shared by `--client postgres` and `--client mysql`. The readiness check creates any missing tables. */
import type { ConsistencyModel, OpenTarget, OptionValues, ReadWriteCall, Target } from '../../harness/index.ts'
import { withConnection } from '../shared/health.ts'
import { createSqlClients, listsOption } from '../sql/clients.ts'
import type { Connection } from '../sql/connection.ts'
import { createTableStatements, type Dialect } from '../sql/dialect.ts'
import { createSetUp, generatedSqlOptions } from '../sql/generated/setup.ts'

const ASK_MS = 1000
/**
 * The timeout for setup and cleanup. It is long because distributed databases take seconds to create and drop tables.
 */
const SET_UP_MS = 20_000

interface SqlProtocol {
  readonly dialect: Dialect
  /**
   * Opens a connection.
   * @param level the isolation level in SQL syntax. It is omitted for single statements, because a standby rejects some
   * levels.
   */
  readonly open: (target: Target, level?: string) => Promise<Connection>
  /** Opens a connection on which tables can be created. */
  readonly openFirst: (target: Target) => Promise<Connection>
  /** The statement that deletes a namespace with its tables. */
  readonly drop: (namespace: string) => string
  /** Maps each isolation level to the consistency model that it provides in this database. */
  readonly levels: Readonly<Record<string, ConsistencyModel>>
}

const DEFAULT_LEVEL = 'serializable'

const describeClients = ({ dialect, open, levels }: SqlProtocol) => {
  const single = createSqlClients(
    () => dialect,
    (context) => open(context as Target),
  )
  const transactional = createSqlClients(
    () => dialect,
    (context) => open(context as Target, String(context.options.isolation).replace('-', ' ')),
  )
  const { register, set } = single
  const isolation = {
    type: 'choice',
    summary: 'isolation level of transactions',
    choices: Object.keys(levels),
    default: DEFAULT_LEVEL,
  } as const
  return {
    clients: {
      ...transactional,
      register,
      'read-write': register as OpenTarget<ReadWriteCall>,
      set,
    },
    options: { isolation, lists: listsOption, ...generatedSqlOptions },
    setUp: createSetUp({
      dialect,
      open: (context) => open(context as Target),
      promiseOf: (options) => levels[String(options.isolation)]!,
    }),
    claims: (options: OptionValues) => {
      const level = String(options.isolation)
      const claim = {
        model: levels[level]!,
        says: `assumed for isolation=${level}; set another guarantee with --promise`,
      }
      return { 'list-append': claim, 'rw-register': claim, bank: claim, predicate: claim }
    },
  }
}

export const defineSqlProtocol = (parts: SqlProtocol) => {
  const { dialect, open, openFirst, drop } = parts
  const { isWritable, clock } = dialect
  return {
    ...describeClients(parts),
    removeData: (target: Target) =>
      withConnection(
        () => openFirst(target),
        { limitMs: SET_UP_MS },
        async (connection) => {
          if (await isWritable(connection)) await connection.run({ name: 'drop', text: drop(target.namespace!) })
        },
      ),
    ready: (target: Target, signal: AbortSignal) =>
      withConnection(
        () => openFirst(target),
        { limitMs: SET_UP_MS, signal },
        async (connection) => {
          if (await isWritable(connection))
            for (const [n, table] of createTableStatements.entries())
              await connection.run({
                name: `make-${n}`,
                text: table.replace('CREATE TABLE', 'CREATE TABLE IF NOT EXISTS'),
              })
          // A standby cannot create tables, so check that replication has delivered them.
          else await connection.run({ name: 'standby', text: 'SELECT value FROM elements LIMIT 1' })
        },
      ),
    isPrimary: (target: Target, signal: AbortSignal) =>
      withConnection(() => open(target), { limitMs: ASK_MS, signal }, isWritable),
    wallTime: (target: Target, signal: AbortSignal) =>
      withConnection(
        () => open(target),
        { limitMs: ASK_MS, signal },
        async (connection) => {
          const [row] = await connection.run(clock)
          return { ms: Number(row?.[0]), withinMs: 0 }
        },
      ),
  }
}

/** Runs setup statements on a new connection, and closes the connection if they fail. */
export const prepareConnection = async (
  opening: Promise<Connection>,
  work: (connection: Connection) => Promise<unknown>,
): Promise<Connection> => {
  const connection = await opening
  try {
    await work(connection)
    return connection
  } catch (error) {
    connection.close()
    throw error
  }
}
