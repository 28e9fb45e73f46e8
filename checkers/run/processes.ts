/**
 * Reports a `crash` if the process of a node exited by itself, and nothing excuses the exit (`exit-excuses.ts`).
 *
 * The run restarts an excused node after the last heal. If the new process ends too, no fault explains it any more,
 * unless the node's data was damaged or deleted. The verdict is unknown if something outside the test killed a process.
 */

import type { Cause } from '../core/cause.ts'
import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import { mergeExcuses } from '../core/excuses.ts'
import type { History } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { type Episode, findObservations, formatEpisodeName, readEpisodes } from '../shared/fault-events.ts'
import { formatTime, pluralize } from '../shared/format.ts'
import {
  type CrashOptions,
  EXIT_GRACE_NS,
  findExitExcuse,
  findStart,
  isOrderly,
  listClusterFaults,
  toStopCause,
} from './exit-excuses.ts'
import { describeBug, type Exit, findFatalReport, isQuotedBy, type Report } from './last-words.ts'
import { findTornWriteFault } from './tolerance.ts'

/** Perl ends its errors with their place. */
const NAMES_FAILURE = /error|exception|fatal|fail| at \S+ line \d+/i

export const createCrashChecker = (options: CrashOptions): Checker =>
  withRules([runRules.crash], (history) => {
    const exits = findObservations(history, 'exit')
    const episodes = readEpisodes(history)
    if (exits.length === 0) return judgeScheduledJobs(history, episodes)
    const explained = exits.map((exit) => ({ exit, excuse: findExitExcuse(exit, episodes, history, options) }))
    const used = explained.flatMap(({ exit, excuse }) =>
      excuse ? { name: excuse.name, count: 1, detail: `${describeExit(exit)}; ${excuse.why}` } : [],
    )
    const unexplained = explained.flatMap(({ exit, excuse }) => (excuse === undefined ? [exit] : []))
    const verdict =
      unexplained.length > 0 ? judgeExits(unexplained, episodes, history) : judgeScheduledJobs(history, episodes)
    return { ...verdict, stats: { exits: exits.length }, excuses: mergeExcuses([...used, ...(verdict.excuses ?? [])]) }
  })

/**
 * A failure is a job's usual way to ask for another try. But a job that never succeeds, even without a fault, is
 * broken.
 */
const judgeScheduledJobs = (history: History, episodes: readonly Episode[]): Verdict => {
  const runs = findObservations(history, 'scheduled-job')
  const failed = runs.find(({ node, ended, time }) => {
    if (ended === undefined || runs.some((one) => one.node === node && one.ended?.hasSucceeded)) return false
    const start = time - ended.upMs * 1e6
    return episodes.every(
      ({ requestedAt, healedAt = Infinity }) => time < requestedAt || start > healedAt + EXIT_GRACE_NS,
    )
  })
  if (failed === undefined) {
    const failures = runs.filter(({ ended }) => ended?.hasSucceeded === false)
    const uses = failures.map(({ node }) => ({ name: 'failed-scheduled-job', count: 1, detail: node }) as const)
    return { valid: true, ...(uses.length > 0 && { excuses: mergeExcuses(uses) }) }
  }
  const reason = `the scheduled job ${failed.node} failed in all its runs, also at ${formatTime(failed.time)}, without a fault`
  return { valid: 'unknown', code: 'unexpected-error', reason }
}

/** Whether an exit without an excuse is a violation. Any other makes the verdict unknown. */
export const isCrash = (exit: Exit, episodes: readonly Episode[]): boolean =>
  exit.killedBy === undefined &&
  (exit.isNeverIntended === true || !isOrderly(exit) || listClusterFaults(exit, episodes).length === 0)

const judgeExits = (exits: readonly Exit[], episodes: readonly Episode[], history: History): Verdict => {
  const own = exits.filter(({ killedBy }) => killedBy === undefined)
  const crashes = own.filter((exit) => isCrash(exit, episodes))
  if (crashes.length > 0) {
    const report = findFatalReport(findObservations(history, 'log-report'), crashes[0]!)
    return { valid: false, anomalies: [withReport(describeCrashes(crashes, episodes), crashes[0]!, report)] }
  }
  if (own[0] !== undefined) {
    const reason = `${describeExit(own[0])}${adviseDeclaration(own[0], episodes)}`
    return { valid: 'unknown', code: 'undeclared-stop', reason }
  }
  const killed = exits[0]!
  const what = `${killed.node} was killed at ${formatTime(killed.time)}`
  return killed.killedBy === 'lack-of-memory'
    ? { valid: 'unknown', code: 'starved-host', reason: `${what}: the host ran out of memory` }
    : { valid: 'unknown', code: 'killed-from-outside', reason: `${what}, and not by a fault` }
}

const adviseDeclaration = (exit: Exit, episodes: readonly Episode[]): string => {
  const fault = listClusterFaults(exit, episodes).at(-1)
  return fault
    ? `; if the system stops on purpose after a fault such as ${formatEpisodeName(fault)}, pass --stops-after ${toStopCause(fault)}`
    : ''
}

/** A process may log anything last, such as "shutting down". That line counts only if it is an error. */
const findCause = ({ signal, exitCode, site, logLine, thrownIn, hasFatalError, isStatusUnknown }: Exit): Cause => {
  const place = thrownIn ?? site?.function
  const isSimulated = signal === undefined && exitCode === undefined && !isStatusUnknown
  const isError = hasFatalError || isSimulated || thrownIn !== undefined || NAMES_FAILURE.test(logLine ?? '')
  return {
    ...(signal === undefined ? exitCode !== undefined && { exitCode } : { signal }),
    ...(place !== undefined && { place }),
    ...(logLine !== undefined && isError && { message: logLine }),
  }
}

/** The first lines of two sanitizers' reports are alike, so only their stacks tell two such crashes apart. */
const withReport = (crash: Anomaly, exit: Exit, report: Report | undefined): Anomaly => {
  if (report === undefined) return crash
  const isQuoted = isQuotedBy(report, exit)
  const place = crash.cause?.place ?? (isQuoted ? report.place : describeBug(report))
  return {
    ...crash,
    ...(!isQuoted && { summary: `${crash.summary}; it had logged ${describeBug(report)}` }),
    ...(report.lines && { log: report.lines }),
    cause: { ...crash.cause, ...(place !== undefined && { place }) },
  }
}

/** Describes the first crash and only counts the others, because they are often its consequences. */
const describeCrashes = (crashes: readonly Exit[], episodes: readonly Episode[]): Anomaly => {
  const first = crashes[0]!
  const others = crashes.length - 1
  const more = others === 0 ? '' : ` (and ${pluralize(others, 'later exit')})`
  const { node, time } = first
  const tearing = findTornWriteFault(episodes, first)
  const restart =
    tearing !== undefined && isOrderly(first) && findStart(first) >= tearing.requestedAt
      ? `; it had started after the fault ${formatEpisodeName(tearing)}, and --accept-failed-restart accepts a refusal of torn files`
      : ''
  return { type: 'crash', summary: describeExit(first) + more + restart, ops: [], node, time, cause: findCause(first) }
}

/** Returns the words after "ended with": `SIGSEGV in replay_log (libstore.so)`. */
export const describeEnding = (exit: Pick<Exit, 'signal' | 'exitCode' | 'site' | 'isStatusUnknown'>): string => {
  const { signal, exitCode, site } = exit
  if (exit.isStatusUnknown) return 'an unknown exit code'
  const status = signal ?? (exitCode === undefined ? 'an exception' : `exit code ${exitCode}`)
  if (site === undefined) return status
  const place = site.function ? `${site.function} (${site.file})` : `${site.file}+0x${site.offset.toString(16)}`
  return `${status}${signal === undefined ? ` after ${site.signal}` : ''} in ${place}`
}

const describeExit = (exit: Exit): string => {
  const { node, time, logLine } = exit
  const log = logLine === undefined ? '' : `; its log says: ${logLine}`
  return `${node} ended with ${describeEnding(exit)} at ${formatTime(time)}${log}`
}
