/**
 * How Redis servers and Sentinels start. They rewrite their configuration when the primary changes (CONFIG REWRITE),
 * and a restarted one needs the last version. So the configuration is in the data folder, and the initial one is copied
 * there only at the first start. It lists all Sentinels and replicas, which saves the seconds that Sentinels need to
 * find each other.
 */

import type { Member, NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER, servers } from '../../shared/nodes.ts'
import { SERVER_PORT } from '../../shared/redis.ts'
import type { SentinelOptions } from './options.ts'

export const SENTINEL_PORT = 26379

/** The name under which the Sentinels monitor the primary. */
export const PRIMARY_NAME = 'primary'

const SENTINELS = 3

export const members = (nodes: number): readonly Member[] => [
  ...servers('r')(nodes),
  ...servers('s')(SENTINELS).map((member) => ({ ...member, role: 'sentinel', serves: false })),
]

export const spec = (node: Peer, peers: readonly Peer[], options: SentinelOptions): NodeSpec =>
  node.role === 'sentinel'
    ? buildSpec('sentinel', sentinelConf(node, peers, options))
    : buildSpec('server', serverConf(node, peers, options))

const serverConf = (node: Peer, peers: readonly Peer[], options: SentinelOptions): readonly string[] => {
  const [first] = serversOf(peers)
  return [
    `port ${SERVER_PORT}`,
    'bind 0.0.0.0',
    'protected-mode no',
    `dir ${DATA_FOLDER}`,
    // By default, Redis only takes snapshots, so a kill loses minutes of writes. With the append-only file, writes
    // survive a kill.
    `appendonly ${options.appendonly}`,
    `appendfsync ${options.appendfsync}`,
    // Send the snapshot to a new replica at once. By default, a primary first waits five seconds for more replicas.
    'repl-diskless-sync-delay 0',
    ...(node.name === first!.name ? [] : [`replicaof ${first!.address} ${SERVER_PORT}`]),
  ]
}

const sentinelConf = (
  node: Peer,
  peers: readonly Peer[],
  { 'down-after-ms': downAfterMs, 'failover-timeout-ms': failoverTimeoutMs }: SentinelOptions,
): readonly string[] => {
  const [first, ...replicas] = serversOf(peers)
  const sentinels = peers.filter(({ role }) => role === 'sentinel')
  const quorum = Math.floor(sentinels.length / 2) + 1
  return [
    `port ${SENTINEL_PORT}`,
    'bind 0.0.0.0',
    'protected-mode no',
    `dir ${DATA_FOLDER}`,
    `sentinel myid ${runId(node)}`,
    `sentinel monitor ${PRIMARY_NAME} ${first!.address} ${SERVER_PORT} ${quorum}`,
    `sentinel down-after-milliseconds ${PRIMARY_NAME} ${downAfterMs}`,
    `sentinel failover-timeout ${PRIMARY_NAME} ${failoverTimeoutMs}`,
    ...replicas.map((r) => `sentinel known-replica ${PRIMARY_NAME} ${r.address} ${SERVER_PORT}`),
    ...sentinels
      .filter(({ name }) => name !== node.name)
      .map((s) => `sentinel known-sentinel ${PRIMARY_NAME} ${s.address} ${SENTINEL_PORT} ${runId(s)}`),
  ]
}

/** The identity of a Sentinel: 40 hexadecimal digits, derived from its name. */
const runId = ({ name }: Peer): string => Buffer.from(name).toString('hex').padStart(40, '0')

/**
 * Starts Redis or Valkey, whichever the image has. The first start uses `conf`; later starts use the configuration as
 * the process last rewrote it.
 */
const buildSpec = (program: string, conf: readonly string[]): NodeSpec => {
  const initial = `/etc/schism/${program}.conf`
  const own = `${DATA_FOLDER}/${program}.conf`
  return {
    // Copy the configuration under a temporary name and then rename it, so that a kill cannot leave a partial file.
    argv: [
      'sh',
      '-c',
      `[ -f ${own} ] || { cp ${initial} ${own}.new && mv ${own}.new ${own}; }; ` +
        `exec $(command -v valkey-${program} || command -v redis-${program}) ${own}`,
    ],
    files: { [initial]: `${conf.join('\n')}\n` },
    dataFolder: DATA_FOLDER,
  }
}

const serversOf = (peers: readonly Peer[]): readonly Peer[] => peers.filter(({ role }) => role === 'server')
