/** The one place where a thrown value becomes a reason with a code, and so an exit code. */
import { FormatError } from '../results/formats/format-error.ts'
import type { Reason, ReasonCode } from '../results/outcome.ts'
import { DiskError, StoreError } from '../results/store.ts'
import { EnvironmentError, Interrupted, messageOf, NotReady, UsageError } from './errors.ts'
import { cleanText } from './foreign-text.ts'

/**
 * Maps a thrown value to a reason.
 * @param otherwise the code for unexpected errors
 */
export const classifyError = (error: unknown, otherwise: ReasonCode = 'bug'): Reason => {
  const code = findReasonCode(error) ?? otherwise
  return error instanceof NotReady && error.log.length > 0
    ? { code, message: cleanText(messageOf(error.summary)), log: error.log.map(cleanText) }
    : { code, message: cleanText(messageOf(error)) }
}

/** Errors of the file system that only a path from the user can cause. */
const BAD_PATHS = ['ENOTDIR', 'EISDIR', 'ENAMETOOLONG', 'ELOOP']

const findReasonCode = (error: unknown): ReasonCode | undefined => {
  if (error instanceof Interrupted) return 'interrupted'
  if (error instanceof EnvironmentError) return error.kind
  if (error instanceof DiskError || Object(error).code === 'ENOSPC') return 'disk-full'
  if (BAD_PATHS.includes(Object(error).code)) return 'usage'
  if (error instanceof FormatError) return 'malformed-input'
  return error instanceof UsageError || error instanceof StoreError ? 'usage' : undefined
}
