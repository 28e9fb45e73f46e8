/**
 * Garage keeps three copies, reads and writes quorums, and orders writes by timestamps. It has no leader, no versions
 * and no conditional writes, so it has no client for registers with compare-and-set.
 */
import { type Claim, defineSystem, type Options } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { createClients } from '../shared/clients.ts'
import { accessAt, checkCluster } from '../shared/health.ts'
import { s3Options } from '../shared/options.ts'
import { aws4 } from '../shared/signature.ts'
import { formCluster, S3_PORT, spec } from './nodes.ts'

const access = accessAt(S3_PORT)
const { register: _, ...clients } = createClients(() => access)
const { reads, sets, writes, bytes } = s3Options

const options = {
  reads: {
    ...reads,
    summary: 'how an object is read: GetObject or ListObjectsV2',
    choices: ['get', 'list'],
  },
  writes,
  sets: {
    ...sets,
    summary: 'objects: one for each element, read by listing; cas: one object, replaced with If-Match',
    choices: ['objects', 'cas'],
    drawn: ['objects'],
  },
  bytes,
  'page-size': s3Options['page-size'],
  fsync: {
    type: 'choice',
    summary: 'metadata_fsync and data_fsync',
    choices: ['off', 'on'],
    default: 'off',
    // Otherwise a hunt ends at its first power failure, with a loss that Garage documents.
    drawn: ['on'],
  },
} as const satisfies Options

const readAfterWrite: Claim = {
  model: 'read-after-write',
  says:
    '"The read and write quorum will be determined so that read-after-write consistency is guaranteed" ' +
    '(Garage, Configuration file format)',
}
const noConditions: Claim = {
  model: 'best-effort',
  says: 'Garage has no conditional writes: PutObject ignores If-Match and If-None-Match',
}

export default defineSystem({
  summary: 'Garage object store (S3, quorums)',
  image: { conda: ['garage=2.2.0'], arm64: 'none' },
  version: '2.2.0',
  sizes: { default: 3, allowed: [3, 5] },
  options,
  members: servers('g'),
  spec,
  // An empty node counts in read quorums at once, so a read can miss a write that only two nodes had.
  spareDisks: 0,
  async ready(cluster, signal) {
    await formCluster(cluster)
    await checkCluster(cluster, access, signal)
  },
  readyMs: 120_000,
  // There is no `wallTime`: Garage caches its Date header, which therefore stays ahead after the clock is set back.
  drivers: [aws4],
  clients,
  claims: ({ sets }) => ({
    'read-write': readAfterWrite,
    object: readAfterWrite,
    set: sets === 'cas' ? noConditions : readAfterWrite,
  }),
})
