/**
 * Direct connections to single servers. In replica set mode, the driver would leave an old primary as soon as it saw a
 * new one, so a test would hardly ever use two primaries at once. It would also connect to the names in the replica
 * set's configuration, which this machine cannot resolve for a compose file.
 */
import { isIPv6 } from 'node:net'
import { type ClusterNode, DefiniteError, fullMessageOf } from '../../harness/index.ts'
import { createNodeQuery, type TimeoutOptions } from '../shared/health.ts'
import { type Collection, type Document, driver, type MongoClient, type ServerType } from './driver.ts'

export const PORT = 27017

/** Where the test data is, and how to log in. */
export interface Access {
  readonly database: string
  readonly login?: { readonly username: string; readonly password: string }
}

export const builtInAccess: Access = { database: 'schism' }

const CONNECT_MS = 1000
/** The shortest interval that the driver allows. */
const HEARTBEAT_MS = 500
/** Ends the abort that the driver sends on `close`, if the server never answers it. */
const SOCKET_TIMEOUT_MS = 60_000

export class Connection {
  type: ServerType = 'Unknown'

  private constructor(
    readonly node: ClusterNode,
    readonly client: MongoClient,
    readonly database: string,
  ) {
    client.on('serverDescriptionChanged', ({ newDescription }) => {
      this.type = newDescription.type
    })
  }

  /** @throws if the server does not answer within a second, or refuses the login */
  static async open(node: ClusterNode, { database, login }: Access): Promise<Connection> {
    const { host, port } = node.endpoint(PORT)
    const { MongoClient } = await driver.load()
    const client = new MongoClient(`mongodb://${isIPv6(host) ? `[${host}]` : host}:${port}`, {
      directConnection: true,
      retryReads: false,
      retryWrites: false,
      serverMonitoringMode: 'poll',
      heartbeatFrequencyMS: HEARTBEAT_MS,
      serverSelectionTimeoutMS: CONNECT_MS,
      socketTimeoutMS: SOCKET_TIMEOUT_MS,
      ...(login && { auth: login, authSource: 'admin' }),
    })
    const connection = new Connection(node, client, database)
    await client.connect()
    return connection
  }

  collection(name: string): Collection {
    return this.client.db(this.database).collection(name)
  }

  /** Runs a command in the database `admin`, or in another one. */
  async run<Reply = Document>(command: Document, database = 'admin'): Promise<Reply> {
    return (await this.client.db(database).command(command)) as Reply
  }

  close(): void {
    this.client.close().catch(() => {})
  }
}

/** Queries one server on a new connection. @throws errors prefixed with the server's name */
export const queryServer = createNodeQuery((node, { access }: TimeoutOptions & { readonly access?: Access }) =>
  Connection.open(node, access ?? builtInAccess),
)

/** The servers that each read preference may use. A router (`Mongos`) applies the preference to its shards. */
const typesByPreference = {
  primary: ['RSPrimary', 'Standalone', 'Mongos'],
  secondary: ['RSSecondary', 'Mongos'],
  nearest: ['RSPrimary', 'RSSecondary', 'Standalone', 'Mongos'],
} as const satisfies Record<string, readonly ServerType[]>

export type ReadPreference = keyof typeof typesByPreference

export const isSuitable = ({ type }: Pick<Connection, 'type'>, preference: ReadPreference): boolean =>
  typesByPreference[preference].some((suitable) => suitable === type)

/**
 * Connects to `first` if it suits the preference, and otherwise to the quickest of the other nodes that does.
 * @throws DefiniteError with the state of each node, if none does
 */
export const findServer = async (
  [first, ...others]: readonly ClusterNode[],
  preference: ReadPreference,
  access: Access,
): Promise<Connection> => {
  const reasons: string[] = []
  let isFound = false
  const attempt = async (node: ClusterNode): Promise<Connection> => {
    try {
      const connection = await Connection.open(node, access)
      if (!isFound && isSuitable(connection, preference)) {
        isFound = true
        return connection
      }
      const { type } = connection
      connection.close()
      throw new Error(type)
    } catch (error) {
      reasons.push(`${node.name}: ${fullMessageOf(error)}`)
      throw error
    }
  }
  return attempt(first!)
    .catch(() => Promise.any(others.map(attempt)))
    .catch(() => {
      throw new DefiniteError(`found no ${preference} server (${reasons.toSorted().join('; ')})`)
    })
}
