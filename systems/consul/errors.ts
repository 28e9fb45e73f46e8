/**
 * Classifies Consul's errors. An error is definite only if it occurs before the leader appends the request to its log
 * (agent/consul/rpc.go of Consul 1.8, api.go of hashicorp/raft 1.1).
 */
import { DefiniteError } from '../../harness/index.ts'
import { isConnectFailure } from '../shared/http.ts'
import { ConsulError } from './api.ts'

/**
 * Errors that occur before the request is appended to the log. The list omits "leadership lost while committing log",
 * "timed out enqueuing operation" and errors on the connection to the leader, because such requests may still be
 * applied.
 */
const notAppended: readonly RegExp[] = [
  // The server knew no leader for seven seconds.
  /No cluster leader$/,
  // The server that got the request no longer leads.
  /node is not the leader$/,
  /leadership transfer in progress$/,
  // The server cannot reach the leader.
  /rpc error getting client: /,
]

/**
 * Returns a DefiniteError (`fail`) if the request certainly was not applied. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown =>
  (error instanceof ConsulError && notAppended.some((text) => text.test(error.message))) || isConnectFailure(error)
    ? new DefiniteError((error as Error).message)
    : error
