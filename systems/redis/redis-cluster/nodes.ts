/**
 * How the servers of a cluster start. Each gets a `nodes.conf` that already lists the whole cluster, as it would after
 * `redis-cli --cluster create`, and maintains that file from then on.
 */

import type { NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER } from '../../shared/nodes.ts'
import { SERVER_PORT } from '../../shared/redis.ts'
import type { ClusterOptions } from './options.ts'

/** Each shard has a primary and the same number of replicas. */
export const SHARDS = 3

const SLOTS = 16384
const BUS_PORT = SERVER_PORT + 10000
const OWN_LIST = `${DATA_FOLDER}/nodes.conf`
const FIRST_LIST = '/etc/schism/nodes.conf'
const CONFIGURATION = '/etc/schism/server.conf'

export const spec = (node: Peer, peers: readonly Peer[], options: ClusterOptions): NodeSpec => ({
  argv: [
    'sh',
    '-c',
    `[ -f ${OWN_LIST} ] || cp ${FIRST_LIST} ${OWN_LIST}; ` +
      `exec $(command -v valkey-server || command -v redis-server) ${CONFIGURATION}`,
  ],
  files: {
    [FIRST_LIST]: renderNodesConf(node, peers),
    [CONFIGURATION]: `${serverConfiguration(options).join('\n')}\n`,
  },
  dataFolder: DATA_FOLDER,
})

const serverConfiguration = ({
  appendonly,
  appendfsync,
  'node-timeout-ms': nodeTimeoutMs,
}: ClusterOptions): readonly string[] => [
  `port ${SERVER_PORT}`,
  'bind 0.0.0.0',
  'protected-mode no',
  `dir ${DATA_FOLDER}`,
  'cluster-enabled yes',
  `cluster-config-file ${OWN_LIST}`,
  `cluster-node-timeout ${nodeTimeoutMs}`,
  // By default, Redis only takes snapshots, so a kill loses minutes of writes. With the append-only file, writes
  // survive a kill.
  `appendonly ${appendonly}`,
  `appendfsync ${appendfsync}`,
  // Send the snapshot to a new replica at once. By default, a primary first waits five seconds for more replicas.
  'repl-diskless-sync-delay 0',
]

/** Renders the `nodes.conf` of `node`. The first `SHARDS` peers are the primaries. */
export const renderNodesConf = (node: Peer, peers: readonly Peer[]): string => {
  const lines = peers.map((peer, at) => {
    const shard = at % SHARDS
    const isPrimary = at < SHARDS
    return [
      idOf(peer),
      `${peer.address}:${SERVER_PORT}@${BUS_PORT}`,
      [...(peer.name === node.name ? ['myself'] : []), isPrimary ? 'master' : 'slave'].join(),
      isPrimary ? '-' : idOf(peers[shard]!),
      // The times of the last ping and the last pong. Zero means never.
      0,
      0,
      // The epoch of the shard's configuration.
      shard + 1,
      'connected',
      ...(isPrimary ? [`${firstSlot(shard)}-${firstSlot(shard + 1) - 1}`] : []),
    ].join(' ')
  })
  return [...lines, `vars currentEpoch ${SHARDS} lastVoteEpoch 0`, ''].join('\n')
}

const firstSlot = (shard: number): number => Math.floor((shard * SLOTS) / SHARDS)

/** The identity of a server: 40 hexadecimal digits, derived from its name. */
const idOf = ({ name }: Peer): string => Buffer.from(name).toString('hex').padStart(40, '0')
