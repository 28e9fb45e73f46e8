/** Converts thrown values to reasons. The code of a reason determines the exit code of the process. */

import { codeOf } from '../../checkers/core/js-values.ts'
import { pickMistake } from '../../checkers/core/mistakes.ts'
import type { Reason, ReasonCode } from '../../results/contracts/outcome.ts'
import { FormatError } from '../../results/formats/format-error.ts'
import { DiskError, StoreError } from '../../results/store.ts'
import { EnvironmentError, Interrupted, messageOf, NotReady, UsageError } from './errors.ts'
import { sanitizeText } from './foreign-text.ts'

/**
 * Maps a thrown value to a reason.
 * @param otherwise the code for unexpected errors
 */
export const classifyError = (error: unknown, otherwise: ReasonCode = 'bug'): Reason => {
  const codes = { code: findReasonCode(error) ?? otherwise, ...pickMistake(error) }
  return error instanceof NotReady && error.log.length > 0
    ? { ...codes, message: sanitizeText(messageOf(error.summary)), log: error.log.map(sanitizeText) }
    : { ...codes, message: sanitizeText(messageOf(error)) }
}

/** File system errors that count as usage errors, because only a path given by the user can cause them. */
const BAD_PATHS = ['ENOTDIR', 'EISDIR', 'ENAMETOOLONG', 'ELOOP']

const findReasonCode = (error: unknown): ReasonCode | undefined => {
  if (error instanceof Interrupted) return 'interrupted'
  if (error instanceof EnvironmentError) return error.kind
  if (error instanceof DiskError || codeOf(error) === 'ENOSPC') return 'disk-full'
  if (BAD_PATHS.includes(codeOf(error))) return 'usage'
  if (error instanceof FormatError) return 'malformed-input'
  return error instanceof UsageError || error instanceof StoreError ? 'usage' : undefined
}
