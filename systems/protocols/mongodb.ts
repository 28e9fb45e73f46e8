/**
 * The clients of `--client mongodb`, for replica sets, routers, single servers and compatible databases. They are the
 * clients of the built-in system, and connect only to the nodes that schism knows. The login comes from the environment
 * variables of the official image (MONGO_INITDB_ROOT_USERNAME, MONGO_INITDB_ROOT_PASSWORD), or of Bitnami's.
 */
import type { Protocol, Target } from '../../harness/index.ts'
import { createClients } from '../mongodb/clients.ts'
import { type Access, builtInAccess, Connection, isSuitable, PORT } from '../mongodb/connection.ts'
import { driver } from '../mongodb/driver.ts'
import { createCollections, listMissingCollections, readWallTime, SET_UP_MS, STATUS_MS } from '../mongodb/health.ts'
import { type ClientOptions, claims, clientOptions } from '../mongodb/options.ts'
import { type TimeoutOptions, withConnection } from '../shared/health.ts'

export const accessOf = ({
  environment,
  argument,
  namespace,
}: Pick<Target, 'environment' | 'argument' | 'namespace'>): Access => {
  const username = environment.MONGO_INITDB_ROOT_USERNAME || environment.MONGODB_ROOT_USER || 'root'
  const password = argument || environment.MONGO_INITDB_ROOT_PASSWORD || environment.MONGODB_ROOT_PASSWORD
  return {
    database: namespace ?? builtInAccess.database,
    ...(password && { login: { username, password } }),
  }
}

const query = <T>(
  target: Target,
  limits: TimeoutOptions,
  question: (connection: Connection) => Promise<T>,
): Promise<T> => withConnection(() => Connection.open(target.node, accessOf(target)), limits, question)

const prepare = async (connection: Connection): Promise<void> => {
  if (isSuitable(connection, 'primary')) return createCollections(connection)
  if (connection.type === 'RSArbiter') return
  if (connection.type === 'RSGhost')
    throw new Error('is in no replica set yet; if a service runs rs.initiate, name it with --helper')
  if (connection.type !== 'RSSecondary') throw new Error('is neither primary nor secondary')
  const { primary } = await connection.run({ isMaster: 1 })
  if (primary === undefined) throw new Error('knows no primary')
  const [missing] = await listMissingCollections(connection)
  if (missing !== undefined)
    throw new Error(`lacks the collection ${missing}; clients must also reach the primary ${primary}`)
}

export default {
  summary: 'MongoDB protocol: documents, causal sessions and transactions',
  port: PORT,
  argument: { name: 'PASSWORD', required: false, isSecret: true },
  drivers: [driver],
  options: clientOptions,
  clients: createClients<Target>(accessOf),
  claims: (options) => claims(options as ClientOptions),
  ready: (target, signal) => query(target, { limitMs: SET_UP_MS, signal }, prepare),
  refusal: /Authentication failed|requires authentication/,
  removeData: (target) =>
    query(target, { limitMs: SET_UP_MS }, async (connection) => {
      if (isSuitable(connection, 'primary')) await connection.run({ dropDatabase: 1 }, target.namespace!)
    }),
  isPrimary: (target, signal) =>
    query(target, { limitMs: STATUS_MS, signal }, async ({ type }) => type === 'RSPrimary' || type === 'Standalone'),
  wallTime: (target, signal) => readWallTime(target.node, signal, accessOf(target)),
} satisfies Protocol
