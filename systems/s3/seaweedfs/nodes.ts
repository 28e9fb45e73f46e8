/**
 * How SeaweedFS starts. Every server runs a master (Raft), a volume server, a filer and an S3 gateway in one process.
 * The filers share one metadata store, because separate stores exchange their changes asynchronously.
 */
import type { Member, NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER } from '../../shared/nodes.ts'
import { login } from '../shared/health.ts'

export const S3_PORT = 8333
export const store: Member = { name: 'store', role: 'store', serves: false }

const IDENTITIES = '/etc/seaweedfs/s3.json'

/**
 * In 4.18, a server sends a request for another node to itself if both use the same port (seaweedfs/seaweedfs#9254).
 */
const getPort = (first: number, { name }: Member): number => first + Number(name.slice(1))
export const getMasterPort = (node: Member): number => getPort(9330, node)

/** A filer exits at once if its store does not listen yet. */
const START = `until (: </dev/tcp/${store.name}/6379) 2>/dev/null; do sleep 0.3; done; exec "$@"`

export const spec = (node: Peer, peers: readonly Peer[]): NodeSpec => {
  if (node.role === store.role)
    return {
      argv: [
        ...['redis-server', '--bind', '0.0.0.0', '--protected-mode', 'no'],
        ...['--dir', DATA_FOLDER, '--appendonly', 'yes'],
      ],
      dataFolder: DATA_FOLDER,
    }
  const masters = peers
    .filter(({ role }) => role !== store.role)
    .map((peer) => `${peer.address}:${getMasterPort(peer)}`)
  const identity = {
    name: 'schism',
    credentials: [{ accessKey: login.key, secretKey: login.secret }],
    actions: ['Admin', 'Read', 'Write', 'List'],
  }
  return {
    argv: [
      ...['bash', '-c', START, '-', 'weed', 'server', `-dir=${DATA_FOLDER}`],
      ...[`-ip=${node.address}`, '-ip.bind=0.0.0.0', '-master.telemetry=false'],
      `-master.port=${getMasterPort(node)}`,
      `-master.peers=${masters.join()}`,
      '-master.electionTimeout=2s',
      // Keep two copies of each chunk.
      `-master.defaultReplication=${masters.length === 1 ? '000' : '001'}`,
      ...['-master.volumeSizeLimitMB=64', `-volume.port=${getPort(8080, node)}`, '-volume.max=100'],
      ...['-filer', `-filer.port=${getPort(8880, node)}`],
      ...['-s3', `-s3.port=${S3_PORT}`, `-s3.config=${IDENTITIES}`],
    ],
    files: {
      [IDENTITIES]: JSON.stringify({ identities: [identity] }),
      '/etc/seaweedfs/filer.toml': `[redis2]\nenabled = true\naddress = "${store.name}:6379"\n`,
    },
    dataFolder: DATA_FOLDER,
  }
}
