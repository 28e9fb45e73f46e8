/** SeaweedFS through its S3 gateways. Its primary is the leader of the masters. */
import { type Claim, type ClusterNode, defineSystem } from '../../../harness/index.ts'
import { parseJson } from '../../shared/clients.ts'
import { findPrimaries, withConnection } from '../../shared/health.ts'
import { HttpConnection, readHttpDate } from '../../shared/http.ts'
import { servers } from '../../shared/nodes.ts'
import { deriveClaims } from '../shared/claims.ts'
import { createClients } from '../shared/clients.ts'
import { accessAt, checkCluster } from '../shared/health.ts'
import { s3Options } from '../shared/options.ts'
import { aws4 } from '../shared/signature.ts'
import { getMasterPort, S3_PORT, spec, store } from './nodes.ts'

const STATUS_LIMIT_MS = 700
const access = accessAt(S3_PORT)

const objects: Claim = {
  model: 'linearizable',
  says:
    '"The conditional check and the write are atomic — cluster-wide", "The contract is the same as AWS S3" ' +
    '(SeaweedFS wiki, S3 Conditional Operations)',
}
const listings: Claim = {
  model: 'read-after-write',
  says: '"All writes are strongly consistent" (SeaweedFS wiki, Replication), and all filers share one metadata store',
}

const isLeader = (node: ClusterNode, signal: AbortSignal): Promise<boolean> =>
  withConnection(
    () => new HttpConnection(node.endpoint(getMasterPort(node))),
    { limitMs: STATUS_LIMIT_MS, signal },
    async (master, limit) => {
      const { body } = await master.request('GET', '/cluster/status', undefined, limit)
      return (parseJson(body) as { readonly IsLeader?: boolean }).IsLeader === true
    },
  )

export default defineSystem({
  summary: 'SeaweedFS object store (S3), with Redis for its metadata',
  image: { conda: ['seaweedfs=4.18'], arm64: 'none' },
  version: '4.18',
  versions: { '4.09': { conda: ['seaweedfs=4.09'], arm64: 'none' } },
  sizes: { default: 3, allowed: [1, 3] },
  options: s3Options,
  members: servers('w'),
  helpers: [store],
  imageOf: ({ role }) => (role === store.role ? { packages: ['redis-server'] } : undefined),
  spec,
  // A volume server does not fetch lost copies by itself.
  spareDisks: 0,
  ready: (cluster, signal) => checkCluster(cluster, access, signal),
  readyMs: 120_000,
  primaries: ({ nodes }, signal) => findPrimaries(nodes, (node) => isLeader(node, signal)),
  wallTime: (node, _, signal) => readHttpDate(node.endpoint(S3_PORT), '/status', signal),
  drivers: [aws4],
  clients: createClients(() => access),
  claims: (options) => deriveClaims(options, objects, listings),
})
