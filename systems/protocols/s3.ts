/**
 * The clients of `--client s3`, for any store with the S3 API over plain HTTP. Each client talks to one node. The login
 * comes from `--client s3:KEY:SECRET[:REGION]`, or from the variables of Amazon's tools or of MinIO. Without one,
 * requests are not signed.
 */
import { type Claim, type Protocol, type Target, UsageError } from '../../harness/index.ts'
import type { Access } from '../s3/shared/bucket.ts'
import { deriveClaims } from '../s3/shared/claims.ts'
import { createClients } from '../s3/shared/clients.ts'
import { checkNode, removeBuckets } from '../s3/shared/health.ts'
import { type S3Options, s3Options } from '../s3/shared/options.ts'
import { aws4 } from '../s3/shared/signature.ts'
import { readHttpDate } from '../shared/http.ts'

const PORT = 9000

/** @throws UsageError if the argument is incomplete */
const findAccess = ({ argument, environment: env, namespace = 'schism' }: Target): Access => {
  const [key, secret, region = env.AWS_REGION ?? 'us-east-1'] =
    argument !== ''
      ? argument.split(':')
      : env.MINIO_ROOT_USER !== undefined
        ? [env.MINIO_ROOT_USER, env.MINIO_ROOT_PASSWORD]
        : [env.AWS_ACCESS_KEY_ID, env.AWS_SECRET_ACCESS_KEY]
  if (argument !== '' && !(key && secret))
    throw new UsageError('--client s3:…: expected s3:KEY:SECRET or s3:KEY:SECRET:REGION')
  return {
    port: PORT,
    // The name of a bucket must not contain an underscore.
    bucket: namespace.replaceAll('_', '-'),
    ...(key && secret && { login: { key, secret, region } }),
  }
}

const says =
  'assumed from Amazon S3: "strong read-after-write consistency", and atomic conditional writes; set the guarantee with --promise'
const objects: Claim = { model: 'linearizable', says }
const listings: Claim = { model: 'read-after-write', says }

export default {
  summary: 'S3 API: objects, listings, conditional writes, multipart uploads and versions',
  port: PORT,
  argument: { name: 'KEY:SECRET', required: false, isSecret: true },
  options: s3Options,
  drivers: [aws4],
  clients: createClients<Target & { readonly options: S3Options }>(findAccess) as Protocol['clients'],
  claims: (options) => deriveClaims(options as S3Options, objects, listings),
  ready: (target, signal) => {
    const { node, cluster } = target
    const creates = node.name === cluster.nodes[0]!.name
    return checkNode(node, findAccess(target), { creates, awaitsVersions: false }, signal)
  },
  removeData: (target) => removeBuckets(target.node, findAccess(target)),
  refusal: /^(InvalidAccessKeyId|SignatureDoesNotMatch|AccessDenied)/,
  wallTime: ({ node }, signal) => readHttpDate(node.endpoint(PORT), '/', signal),
} satisfies Protocol
