/** Creates the buckets of a run, checks that a node serves them, and removes them. */
import type { Cluster, ClusterNode } from '../../../harness/index.ts'
import { createNodeQuery, prefixErrorsWithNode, withConnection } from '../../shared/health.ts'
import { type Access, Bucket } from './bucket.ts'
import { hasCode, S3Error } from './errors.ts'
import type { Login } from './signature.ts'
import { listElements, requireRoot, requireText } from './xml.ts'

/** The first write to a bucket may have to allocate storage. */
const READY_LIMIT_MS = 8000
const REMOVE_LIMIT_MS = 300_000
const VERSIONING =
  '<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></VersioningConfiguration>'

/** The login of the built-in systems. It is made up, in the form that Garage demands. */
export const login: Login = {
  key: `GK${'0'.repeat(24)}`,
  secret: '1'.repeat(64),
  region: 'us-east-1',
}

export const accessAt = (port: number): Access => ({ port, login, bucket: 'schism' })

/** Returns once every node of a built-in system writes and reads objects. */
export const checkCluster = async ({ nodes }: Cluster, access: Access, signal: AbortSignal): Promise<void> => {
  for (const node of nodes.filter(({ serves }) => serves))
    await prefixErrorsWithNode(
      node,
      checkNode(node, access, { creates: node === nodes[0], awaitsVersions: true }, signal),
    )
}

/** Returns if each node in turn overwrites one object, and all nodes read each of these writes. */
export const checkAgreement = async ({ nodes }: Cluster, access: Access, signal: AbortSignal): Promise<void> => {
  const key = 'ready/all'
  const query = createNodeQuery((node) => new Bucket(node, access, false))
  const limits = { limitMs: READY_LIMIT_MS, signal }
  for (const writer of nodes) {
    await query(writer, limits, (bucket, limit) => bucket.put(key, writer.name, {}, limit))
    for (const reader of nodes) {
      const found = await query(reader, limits, (bucket, limit) => bucket.get(key, limit))
      if (found?.content !== writer.name)
        throw new Error(`${reader.name}: does not return the object that ${writer.name} wrote`)
    }
  }
}

interface NodeCheck {
  /** Whether this node creates missing buckets. One node does, because stores without consensus might create two. */
  readonly creates: boolean
  /** Whether a store that is not known to lack versions must keep them. Otherwise only the runs that need them fail. */
  readonly awaitsVersions: boolean
}

/**
 * Writes and reads an object in both buckets. `ready` does not know the options of the run, so it prepares for all.
 */
export const checkNode = async (
  node: ClusterNode,
  access: Access,
  { creates, awaitsVersions }: NodeCheck,
  signal: AbortSignal,
): Promise<void> => {
  for (const isVersioned of [false, true])
    await withConnection(
      () => new Bucket(node, access, isVersioned),
      { limitMs: READY_LIMIT_MS, signal },
      async (bucket, limit) => {
        const key = `ready/${node.name}`
        const write = () => bucket.put(key, node.name, {}, limit)
        const { hasVersion } = await write().catch(async (error: unknown) => {
          if (!creates || !hasCode(error, 'NoSuchBucket')) throw error
          await bucket.send('PUT', '', {}, limit)
          return write()
        })
        if (isVersioned && !hasVersion && (await enableVersioning(bucket, awaitsVersions, limit)))
          if (!(await write()).hasVersion && awaitsVersions) throw new Error('does not keep versions yet')
        if ((await bucket.get(key, limit))?.content !== node.name)
          throw new Error('does not return the object that it wrote')
      },
    )
}

/** Returns false if the store has no versions. */
const enableVersioning = async (bucket: Bucket, isExpected: boolean, signal: AbortSignal): Promise<boolean> => {
  try {
    await bucket.send('PUT', '', { query: { versioning: '' }, body: VERSIONING }, signal)
    return true
  } catch (error) {
    if (hasCode(error, 'NotImplemented') || (error instanceof S3Error && !isExpected)) return false
    throw error
  }
}

/** Deletes both buckets with all their objects, versions and unfinished uploads. */
export const removeBuckets = async (node: ClusterNode, access: Access): Promise<void> => {
  for (const isVersioned of [false, true])
    await withConnection(() => new Bucket(node, access, isVersioned), { limitMs: REMOVE_LIMIT_MS }, removeBucket).catch(
      (error: unknown) => {
        if (!hasCode(error, 'NoSuchBucket')) throw error
      },
    )
}

const removeBucket = async (bucket: Bucket, signal: AbortSignal): Promise<void> => {
  const list = (what: 'objects' | 'versions') => bucket.list(what, '', 1000, signal)
  const listed = await list(bucket.isVersioned ? 'versions' : 'objects').catch((error: unknown) => {
    if (error instanceof S3Error && !hasCode(error, 'NoSuchBucket')) return list('objects')
    throw error
  })
  for (const { key, version } of listed)
    await bucket.send('DELETE', key, version ? { query: { versionId: version } } : {}, signal)
  const { body } = await bucket.send('GET', '', { query: { uploads: '' } }, signal)
  for (const upload of listElements(requireRoot(body, 'ListMultipartUploadsResult'), 'Upload')) {
    const query = { uploadId: requireText(upload, 'UploadId') }
    await bucket.send('DELETE', requireText(upload, 'Key'), { query }, signal)
  }
  await bucket.send('DELETE', '', {}, signal)
}
