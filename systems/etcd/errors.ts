/**
 * Classifies etcd's errors. An error is definite only if it occurs before the request is proposed to Raft
 * (etcdserver/v3_server.go and api/v3rpc/{key,interceptor}.go of 3.4).
 */
import { DefiniteError } from '../../harness/index.ts'
import { isConnectFailure } from '../shared/http.ts'
import { EtcdError } from './gateway.ts'

/**
 * These errors are deliberately omitted, because the request may still be applied:
 * - "request timed out…", "context deadline exceeded", "server stopped": the proposal may be in flight.
 * - "mvcc: database space exceeded": etcd applies the write and then adds this error.
 * - "corrupt cluster": only one member reports it; the others may have applied the request.
 */
const notProposed: ReadonlySet<string> = new Set([
  // The member knew no leader, or the leadership was being transferred.
  'raft proposal dropped',
  // Too many committed entries are not applied yet.
  'etcdserver: too many requests',
  // The request is invalid.
  'etcdserver: request is too large',
  'etcdserver: key is not provided',
  'etcdserver: too many operations in txn request',
  'etcdserver: duplicate key given in txn request',
  // The member is still starting, or it is a learner.
  'etcdserver: not capable',
  'etcdserver: rpc not supported for learner',
])

/**
 * Returns a DefiniteError (`fail`) if the request certainly was not applied. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown =>
  (error instanceof EtcdError && notProposed.has(error.message)) || isConnectFailure(error)
    ? new DefiniteError((error as Error).message)
    : error
