/**
 * How Garage starts, and how its cluster is formed. The key of a node is derived from its name, so that each node knows
 * the ids of its peers from the start, and keeps its own id if it loses its disk.
 */
import { createHash, createPrivateKey, createPublicKey } from 'node:crypto'
import type { Cluster, Member, NodeSpec, Peer } from '../../../harness/index.ts'
import { DATA_FOLDER } from '../../shared/nodes.ts'
import { login } from '../shared/health.ts'

export const S3_PORT = 3900
const RPC_PORT = 3901
const METADATA = `${DATA_FOLDER}/meta`
/** The DER encoding of a private Ed25519 key, up to its 32 bytes. */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex')

const deriveKeys = ({ name }: Member) => {
  const seed = createHash('sha256').update(name).digest()
  const key = createPrivateKey({
    key: Buffer.concat([PKCS8_PREFIX, seed]),
    format: 'der',
    type: 'pkcs8',
  })
  const id = createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-32)
  return {
    id: id.toString('hex'),
    files: { node_key: Buffer.concat([seed, id]), 'node_key.pub': id },
  }
}

export const spec = (node: Peer, peers: readonly Peer[], { fsync }: { readonly fsync: 'off' | 'on' }): NodeSpec => {
  const addresses = peers.map((peer) => `${deriveKeys(peer).id}@${peer.address}:${RPC_PORT}`)
  const writeKeys = Object.entries(deriveKeys(node).files).map(
    ([name, bytes]) => `echo ${bytes.toString('base64')} | base64 -d >${METADATA}/${name}`,
  )
  return {
    argv: ['sh', '-c', [`mkdir -p ${METADATA}`, ...writeKeys, 'exec garage server'].join(' && ')],
    env: { RUST_LOG: 'garage=warn' },
    files: {
      '/etc/garage.toml': [
        `metadata_dir = "${METADATA}"`,
        `data_dir = "${DATA_FOLDER}/blocks"`,
        `metadata_fsync = ${fsync === 'on'}`,
        `data_fsync = ${fsync === 'on'}`,
        'replication_factor = 3',
        `rpc_bind_addr = "0.0.0.0:${RPC_PORT}"`,
        `rpc_public_addr = "${node.address}:${RPC_PORT}"`,
        `rpc_secret = "${'2'.repeat(64)}"`,
        `bootstrap_peers = ${JSON.stringify(addresses)}`,
        '[s3_api]',
        `s3_region = "${login.region}"`,
        `api_bind_addr = "0.0.0.0:${S3_PORT}"`,
      ].join('\n'),
    },
    dataFolder: DATA_FOLDER,
  }
}

/** The clusters that have their layout and their key. Doing this again would hide the loss of them. */
const formed = new WeakSet<Cluster['nodes']>()

/** Gives all nodes a share of the data, and creates the clients' key. Each step may be repeated after an error. */
export const formCluster = async (cluster: Cluster): Promise<void> => {
  if (formed.has(cluster.nodes)) return
  const garage = (command: string): Promise<string> =>
    cluster.exec(cluster.nodes[0]!.name, ['garage', ...command.split(' ')])
  if (/layout version: 0/.test(await garage('layout show'))) {
    const ids = cluster.nodes.map((node) => deriveKeys(node).id)
    await garage(`layout assign --zone one --capacity 1G ${ids.join(' ')}`)
    await garage('layout apply --version 1')
  }
  if (!(await garage('key list')).includes(login.key)) await garage(`key import --yes ${login.key} ${login.secret}`)
  await garage(`key allow --create-bucket ${login.key}`)
  formed.add(cluster.nodes)
}
