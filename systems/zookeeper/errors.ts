/**
 * The errors of ZooKeeper that prove that a request changed nothing and never will. The leader decides them in one place
 * (PrepRequestProcessor.java of 3.8) and logs the refusal instead of the change. Expired and moved sessions are among them:
 * a server answers so only if it did not execute the request.
 */
import { DefiniteError } from '../../harness/index.ts'
import { ZooKeeperError } from './session.ts'

/** System errors, inconsistencies and timeouts (-1 to -5, -7) are omitted, because the change may have happened. */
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

/** A DefiniteError when the request certainly changed nothing, else the error itself (`info`). */
export const classifyError = (error: unknown): unknown => {
  const refusal = error instanceof ZooKeeperError ? refusals.get(error.code) : undefined
  return refusal === undefined ? error : new DefiniteError(refusal)
}
