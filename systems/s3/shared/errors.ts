/** Classifies the errors of S3. All stores use the codes of Amazon's API, so they share this table. */
import { DefiniteError } from '../../../harness/index.ts'
import { isConnectFailure } from '../../shared/http.ts'

/** An error response. */
export class S3Error extends Error {
  override readonly name = 'S3Error'

  constructor(
    readonly s3Code: string,
    detail: string,
  ) {
    super(`${s3Code}: ${detail}`)
  }
}

export const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  error instanceof S3Error && codes.includes(error.s3Code)

/**
 * Whether a conditional request was rejected: by another ETag, by a concurrent write, or because the object is missing.
 */
export const isConditionFalse = (error: unknown): boolean =>
  hasCode(error, 'PreconditionFailed', 'ConditionalRequestConflict', 'NoSuchKey')

/**
 * Errors that occur before the server handles the request. The list omits `SlowDown`, `ServiceUnavailable` and
 * `InternalError`, because a write that missed its quorum stays on some nodes. It omits `NoSuchUpload`, because that
 * also follows a completion that succeeded.
 */
const notHandled = ['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'RequestTimeTooSkewed', 'NotImplemented']

/**
 * Returns a DefiniteError (`fail`) if the request certainly was not applied. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown =>
  hasCode(error, ...notHandled) || isConnectFailure(error) ? new DefiniteError((error as Error).message) : error
