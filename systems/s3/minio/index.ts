/**
 * MinIO in distributed mode, with one drive on each node. It uses erasure coding and locks by a quorum, and has no
 * leader.
 */
import { type Claim, defineSystem } from '../../../harness/index.ts'
import { readHttpDate } from '../../shared/http.ts'
import { DATA_FOLDER, servers } from '../../shared/nodes.ts'
import { deriveClaims } from '../shared/claims.ts'
import { createClients } from '../shared/clients.ts'
import { accessAt, checkAgreement, checkCluster, login } from '../shared/health.ts'
import { s3Options } from '../shared/options.ts'
import { aws4 } from '../shared/signature.ts'

const PORT = 9000
const access = accessAt(PORT)

/** MinIO does not promise linearizability, and does not have it: a write that timed out may appear and vanish again. */
const claim: Claim = {
  model: 'read-after-write',
  says:
    '"MinIO follows strict read-after-write and list-after-write consistency model for all i/o operations both in distributed ' +
    'and standalone modes" (Distributed MinIO Quickstart Guide)',
}

export default defineSystem({
  summary: 'MinIO object store (S3, erasure coding)',
  image: { conda: ['minio-server=2025.01.20.14.49.07'], arm64: 'none' },
  version: '2025.01.20',
  sizes: { default: 3, allowed: [1, 3, 4, 5] },
  options: s3Options,
  members: servers('m'),
  spec: (_, peers) => ({
    argv: [
      ...['minio', 'server', '--address', `:${PORT}`],
      ...peers.map(({ address }) =>
        peers.length === 1 ? `${DATA_FOLDER}/drive` : `http://${address}:${PORT}${DATA_FOLDER}/drive`,
      ),
    ],
    env: {
      MINIO_ROOT_USER: login.key,
      MINIO_ROOT_PASSWORD: login.secret,
      // Accept a drive on the same device as the root file system.
      MINIO_CI_CD: '1',
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
    },
    dataFolder: DATA_FOLDER,
  }),
  ready: async (cluster, signal) => {
    await checkCluster(cluster, access, signal)
    // A node serves before it has found the drives of all others. Its reads can then be stale, even in a run without
    // faults.
    await checkAgreement(cluster, access, signal)
  },
  readyMs: 120_000,
  wallTime: (node, _, signal) => readHttpDate(node.endpoint(PORT), '/minio/health/live', signal),
  drivers: [aws4],
  clients: createClients(() => access),
  claims: (options) => deriveClaims(options, claim, claim),
})
