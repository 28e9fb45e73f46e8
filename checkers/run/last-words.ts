/** Relates a report in a log to the exit of the process that has printed it. */
import type { TimedObservation } from '../shared/fault-events.ts'
import { findStart } from './exit-excuses.ts'

export type Exit = TimedObservation<'exit'>
export type Report = TimedObservation<'log-report'>

/** An exit is noticed a little late, and the times of lines come from another clock; ns. */
const CLOCK_ERROR_NS = 0.5e9
/** How long a process may take to end after its report, as for a stack trace and a core dump; ns. */
const DYING_NS = 5e9
/** An exit quotes only the beginning of a long line. */
const COMPARED_LENGTH = 60
/** Race detectors let the process go on, and give it this exit code in the end. */
const RACE_EXIT_CODE = 66

export const isQuotedBy = ({ node, text, match, file }: Report, { node: ended, logLine }: Exit): boolean =>
  node === ended &&
  file === undefined &&
  [text, ...(match.length >= COMPARED_LENGTH / 2 ? [match] : [])].some((one) =>
    logLine?.includes(one.slice(0, COMPARED_LENGTH)),
  )

/** Whether the process has ended with this report. @param time when it was printed, if that is known */
export const isLastWords = (report: Report, time: number | undefined, exit: Exit): boolean => {
  if (report.node !== exit.node || exit.exitCode === 0) return false
  if (report.type === 'data-race') return exit.exitCode === RACE_EXIT_CODE
  const earliest = Math.max(findStart(exit) - CLOCK_ERROR_NS, exit.time - DYING_NS)
  if (time !== undefined && (time < earliest || time > exit.time + CLOCK_ERROR_NS)) return false
  if (report.type === 'sanitizer' || report.type === 'assertion') return true
  return isQuotedBy(report, exit) || (report.type === 'alarm' && exit.hasFatalError === true)
}

/** Has one undefined for a line without a time. */
export const listTimes = ({ times }: Report): readonly (number | undefined)[] =>
  times.length > 0 ? times : [undefined]

export const isFailure = ({ type }: Report): boolean => type !== 'alarm' && type !== 'corruption'

/** Returns the one report that a crash stands for. */
export const findFatalReport = (reports: readonly Report[], exit: Exit): Report | undefined => {
  const failures = reports.filter((one) => isFailure(one) && !one.isIgnored)
  const last = failures.filter((one) => listTimes(one).some((time) => isLastWords(one, time, exit)))
  return last.findLast((one) => isQuotedBy(one, exit)) ?? last.at(-1)
}

export const describeBug = ({ message, place }: Report): string =>
  `${message}${place === undefined ? '' : ` in ${place}`}`
