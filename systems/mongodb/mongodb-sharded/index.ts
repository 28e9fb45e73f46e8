/**
 * A sharded MongoDB cluster: the shards `a` and `b` and the config servers are replica sets, and clients talk to
 * routers (mongos). Documents are spread by the hash of `_id`, so most transactions need a two-phase commit.
 */
import { type Cluster, defineSystem, type Member, type Peer } from '../../../harness/index.ts'
import { createClients } from '../clients.ts'
import { openCommands } from '../commands.ts'
import { builtInAccess, type Connection, queryServer } from '../connection.ts'
import { driver } from '../driver.ts'
import {
  createCollections,
  findReplicaSetPrimaries,
  formReplicaSet,
  readWallTime,
  SET_UP_MS,
  writeProbe,
} from '../health.ts'
import { hostOf, releases, specifyRouter, specifyServer, systemOptions } from '../nodes.ts'
import { claims, commandsClaim } from '../options.ts'

/** The role of a server is the name of its replica set. */
const SHARDS = ['shard-a', 'shard-b'] as const
const CONFIG = 'config'
const ROUTER = 'router'
const ROUTERS = 2

const createMembers = (prefix: string, role: string, count: number): readonly Member[] =>
  Array.from({ length: count }, (_, index) => ({
    name: `${prefix}${index + 1}`,
    role,
    serves: role === ROUTER,
  }))

/** `nodes` counts the servers of the shards. The config servers are as many as those of one shard. */
const members = (nodes: number): readonly Member[] => {
  const replicas = nodes / SHARDS.length
  return [
    ...createMembers('a', SHARDS[0], replicas),
    ...createMembers('b', SHARDS[1], replicas),
    ...createMembers('c', CONFIG, replicas),
    ...createMembers('r', ROUTER, ROUTERS),
  ]
}

const withRole = <N extends Peer>(nodes: readonly N[], role: string): readonly N[] =>
  nodes.filter((node) => node.role === role)

const addressReplicaSet = (nodes: readonly Peer[], name: string): string =>
  `${name}/${withRole(nodes, name).map(hostOf).join()}`

const addShards = async (router: Connection, nodes: readonly Peer[]): Promise<void> => {
  const { shards } = await router.run<{ shards: readonly { _id: string }[] }>({ listShards: 1 })
  for (const name of SHARDS)
    if (!shards.some(({ _id }) => _id === name)) await router.run({ addShard: addressReplicaSet(nodes, name), name })
}

const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  await Promise.all(
    [...SHARDS, CONFIG].map((name) =>
      formReplicaSet(name, withRole(nodes, name), signal, { isConfig: name === CONFIG }),
    ),
  )
  for (const node of withRole(nodes, ROUTER))
    await queryServer(node, { limitMs: SET_UP_MS, signal }, async (router) => {
      await addShards(router, nodes)
      await createCollections(router)
      await writeProbe(router, 'majority')
      // A router may need some seconds to find a shard's new primary. This query goes to both shards, and matches
      // nothing.
      await router.collection('values').findOne({ ready: true }, {})
    })
}

export default defineSystem({
  summary: 'MongoDB with two shards, config servers and two routers; transactions across shards',
  ...releases,
  sizes: { default: 6, allowed: [2, 6] },
  options: systemOptions,
  members,
  spec: (node, peers, options) =>
    node.role === ROUTER
      ? specifyRouter(node, options, addressReplicaSet(peers, CONFIG))
      : specifyServer(node, options, [`--replSet=${node.role}`, node.role === CONFIG ? '--configsvr' : '--shardsvr']),
  hasAllInDataFolder: true,
  // An empty server that returns under its old name could vote twice, and schism cannot change the members of a shard.
  spareDisks: 0,
  ready,
  readyMs: 240_000,
  // Like the other sharded systems, this reports the first shard only: the target `primary` is one node.
  primaries: ({ nodes }, signal) => findReplicaSetPrimaries(withRole(nodes, SHARDS[0]), signal),
  wallTime: (node, _, signal) => readWallTime(node, signal),
  drivers: [driver],
  clients: { ...createClients(() => builtInAccess), commands: openCommands },
  claims: (options) => ({ ...claims(options), commands: commandsClaim }),
})
