/** Finds the log line that explains why a process exited. Shared by all kinds of cluster. */
import type { Exit } from '../../../checkers/shared/fault-events.ts'
import { findLoggedError } from '../../../checkers/shared/log-patterns.ts'

/** How many of a node's last lines are searched for an error. Stack dumps and failed requests can fill thousands. */
export const SEARCHED_LINES = 20_000

/** Finds the error that a process logged before it exited. @param output the process's last log lines */
export const quoteLoggedError = (output: readonly string[]): Pick<Exit, 'logLine' | 'hasFatalError' | 'thrownIn'> => {
  const error = findLoggedError(output, true)
  if (error === undefined) return {}
  const { isFatal, ...quoted } = error
  return { ...quoted, ...(isFatal && { hasFatalError: true }) }
}
