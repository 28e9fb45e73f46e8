/**
 * Classifies ZooKeeper's errors. An error is definite if the leader rejects the request while preparing it
 * (PrepRequestProcessor.java of 3.8), because the leader then logs the error instead of the change. "Session expired"
 * and "session moved" are definite too: a server returns them only for requests that it did not execute.
 */
import { DefiniteError } from '../../harness/index.ts'
import { ZooKeeperError } from './session.ts'

/**
 * The definite error codes. System errors, inconsistencies and timeouts (-1 to -5, -7) are omitted, because they are
 * indefinite.
 */
const refusals: ReadonlyMap<number, string> = new Map([
  [-8, 'bad arguments'],
  [-6, 'unimplemented'],
  [-101, 'no node'],
  [-102, 'no permission'],
  [-103, 'bad version'],
  [-108, 'ephemeral nodes have no children'],
  [-110, 'node exists'],
  [-111, 'node has children'],
  [-112, 'session expired'],
  [-114, 'invalid ACL'],
  [-118, 'session moved'],
  [-119, 'server is read-only'],
  [-125, 'quota exceeded'],
  [-127, 'throttled'],
])

/**
 * Returns a DefiniteError (`fail`) if the request certainly changed nothing. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown => {
  const refusal = error instanceof ZooKeeperError ? refusals.get(error.code) : undefined
  return refusal === undefined ? error : new DefiniteError(refusal)
}
