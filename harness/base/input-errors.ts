/** Reports mistakes in the user's files. */
import { codeOf } from '../../checkers/core/js-values.ts'
import { messageOf, UsageError } from './errors.ts'

/** Several mistakes in one input. The command line prints one line for each. */
export class UsageErrors extends UsageError {
  constructor(readonly lines: readonly string[]) {
    super(lines.join('\n'))
  }
}

/** Returns the results of all checks. @throws UsageErrors with the mistakes that any of them has found */
export const runAllValidations = <T>(checks: readonly (() => T)[]): T[] => {
  const lines: string[] = []
  const results = checks.flatMap((check) => {
    try {
      return [check()]
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      lines.push(...(error instanceof UsageErrors ? error.lines : [error.message]))
      return []
    }
  })
  if (lines.length > 0) throw new UsageErrors(lines)
  return results
}

/** Says why a file cannot be read, without the name of the system call. */
export const describeUnreadable = (path: string, error: unknown): string =>
  codeOf(error) === 'ENOENT' ? `${path}: no such file` : `${path}: cannot be read: ${messageOf(error)}`
