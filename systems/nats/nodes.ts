/**
 * How NATS servers start. The configuration lists all servers and gives each a fixed name, because a Raft group
 * recognizes a restarted member by its name.
 */
import type { NodeSpec, OptionValues, Peer } from '../../harness/index.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'

export const CLIENT_PORT = 4222
/** The HTTP port on which a server reports its state. */
export const MONITOR_PORT = 8222
const ROUTE_PORT = 6222

const OWN_FOLDER = `${DATA_FOLDER}/nats`
const CONFIGURATION = '/etc/schism/nats.conf'

export const spec = (node: Peer, peers: readonly Peer[], { sync }: OptionValues): NodeSpec => ({
  argv: ['nats-server', '--config', CONFIGURATION],
  files: { [CONFIGURATION]: configuration(node, peers, sync === 'always') },
  dataFolder: DATA_FOLDER,
})

const configuration = (node: Peer, peers: readonly Peer[], syncsAlways: boolean): string => `server_name: ${node.name}
listen: "0.0.0.0:${CLIENT_PORT}"
http: "0.0.0.0:${MONITOR_PORT}"
jetstream { store_dir: "${OWN_FOLDER}"${syncsAlways ? ', sync_interval: always' : ''} }
cluster {
  name: schism
  listen: "0.0.0.0:${ROUTE_PORT}"
  routes: [${peers.map(({ address }) => `"nats://${address}:${ROUTE_PORT}"`).join(', ')}]
}
`
