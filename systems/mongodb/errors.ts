/** Decides which errors of MongoDB prove that nothing was written. All others leave the outcome unknown. */
import { DefiniteError, fullMessageOf } from '../../harness/index.ts'
import type { DriverError, ServerType } from './driver.ts'

/**
 * A server checks that it is the primary before it writes. The list omits the errors of a primary that steps down or
 * shuts down during an operation (189, 11602, 91, 11600), because the write may have been replicated by then.
 */
const NOT_PRIMARY: ReadonlySet<unknown> = new Set([
  10107, // NotWritablePrimary
  13435, // NotPrimaryNoSecondaryOk
  13436, // NotPrimaryOrSecondary
])

/**
 * Whether the server itself rejected the command. With a write concern error, it may have executed the command first.
 */
const isRejection = ({ name, writeConcernError }: DriverError): boolean =>
  name === 'MongoServerError' && writeConcernError === undefined

/** Shortens the message of a write conflict, which is long and frequent. */
export const toDefiniteError = (error: unknown): DefiniteError => {
  if (error instanceof DefiniteError) return error
  const { codeName } = error as DriverError
  const message = codeName === 'WriteConflict' ? 'write conflict' : fullMessageOf(error)
  return new DefiniteError(message, { cause: error })
}

/**
 * Classifies the error of a write outside a transaction. A router passes on the errors of shards, perhaps after a
 * retry.
 */
export const classifyWriteError = (error: unknown, server: ServerType): unknown => {
  const found = error as DriverError
  const { code } = (found.cause ?? {}) as { readonly code?: unknown }
  const wasNotSent = found.name === 'MongoServerSelectionError' || code === 'ECONNREFUSED'
  const wasRefused = server !== 'Mongos' && isRejection(found) && NOT_PRIMARY.has(found.code)
  return wasNotSent || wasRefused ? toDefiniteError(error) : error
}

/**
 * Classifies the error of a commit. The driver sends a commit a second time after a retryable error, and has no setting
 * against that. So neither a failed server selection nor an error code proves anything. Only the server's label does:
 * it tells applications that the transaction was aborted, and that they may run it again.
 */
export const classifyCommitError = (error: unknown): unknown => {
  const found = error as DriverError
  const labels = found.errorLabels ?? []
  const isAborted =
    isRejection(found) &&
    labels.includes('TransientTransactionError') &&
    !labels.includes('UnknownTransactionCommitResult')
  return isAborted ? toDefiniteError(error) : error
}
