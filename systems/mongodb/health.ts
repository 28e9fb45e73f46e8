/** Forms replica sets, creates the collections, and asks servers for their roles and clocks. */
import type { ClusterNode, WallTime } from '../../harness/index.ts'
import { findPrimaries } from '../shared/health.ts'
import { COLLECTIONS } from './clients.ts'
import { type Access, builtInAccess, type Connection, queryServer } from './connection.ts'
import { hostOf } from './nodes.ts'

export const STATUS_MS = 1500
export const SET_UP_MS = 20_000

/** MongoDB's defaults are 10 s and 2 s. With those, a short run would see few failovers. */
const settings = { electionTimeoutMillis: 2000, heartbeatIntervalMillis: 500 }

/**
 * Initiates a replica set if none of its nodes has a configuration.
 * @returns its primary, if there is exactly one and all other nodes are secondaries
 * @throws the states of the nodes otherwise
 */
export const formReplicaSet = async (
  name: string,
  nodes: readonly ClusterNode[],
  signal: AbortSignal,
  { isConfig = false } = {},
): Promise<ClusterNode> => {
  const types = await Promise.all(
    nodes.map((node) => queryServer(node, { limitMs: STATUS_MS, signal }, ({ type }) => type)),
  )
  if (types.every((type) => type === 'RSGhost')) {
    const members = nodes.map((node, _id) => ({ _id, host: hostOf(node) }))
    const config = { _id: name, members, settings, ...(isConfig && { configsvr: true }) }
    await queryServer(nodes[0]!, { limitMs: SET_UP_MS, signal }, (connection) =>
      connection.run({ replSetInitiate: config }),
    )
  }
  const secondaries = types.filter((type) => type === 'RSSecondary').length
  const primary = nodes[types.indexOf('RSPrimary')]
  if (primary !== undefined && secondaries === nodes.length - 1) return primary
  const states = nodes.map((node, at) => `${node.name} is ${types[at]}`).join(', ')
  throw new Error(`expected one primary and secondaries, but ${states}`)
}

/** Returns once a write has reached `w` servers. A number counts the servers of the shard that gets the write. */
export const writeProbe = (connection: Connection, w: number | 'majority'): Promise<unknown> =>
  connection.collection('ready').updateOne({ _id: 0 }, { $inc: { writes: 1 } }, { upsert: true, writeConcern: { w } })

export const listMissingCollections = async (connection: Connection): Promise<readonly string[]> => {
  const { cursor } = await connection.run<{ cursor: { firstBatch: readonly { name: string }[] } }>(
    { listCollections: 1, nameOnly: true },
    connection.database,
  )
  return COLLECTIONS.filter((name) => !cursor.firstBatch.some((found) => found.name === name))
}

/** Creates the collections that are missing. Behind a router, it spreads each over all shards by the hash of `_id`. */
export const createCollections = async (connection: Connection): Promise<void> => {
  const { database, type } = connection
  if (type !== 'Mongos') {
    for (const name of await listMissingCollections(connection)) await connection.run({ create: name }, database)
    return
  }
  // A collection may exist although an interrupted `shardCollection` has not sharded it.
  const sharded = connection.client.db('config').collection('collections')
  for (const name of COLLECTIONS) {
    const _id = `${database}.${name}`
    if ((await sharded.findOne({ _id }, {})) !== null) continue
    await connection.run({ enableSharding: database })
    await connection.run({ shardCollection: _id, key: { _id: 'hashed' } })
  }
}

/** During a partition, two nodes may both report that they are the primary. */
export const findReplicaSetPrimaries = (
  nodes: readonly ClusterNode[],
  signal: AbortSignal,
): Promise<readonly string[]> =>
  findPrimaries(nodes, (node) => queryServer(node, { limitMs: STATUS_MS, signal }, ({ type }) => type === 'RSPrimary'))

export const readWallTime = (
  node: ClusterNode,
  signal: AbortSignal,
  access: Access = builtInAccess,
): Promise<WallTime> =>
  queryServer(node, { limitMs: STATUS_MS, signal, access }, async (connection) => {
    const { localTime } = await connection.run<{ localTime: Date }>({ isMaster: 1 })
    return { ms: localTime.getTime(), withinMs: 1 }
  })
