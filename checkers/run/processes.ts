/**
 * Reports a `crash` if the process of a node exited by itself, and no fault explains the exit.
 *
 * A correct server may stop on purpose. The following exits are reported as notes, not as crashes:
 * - The process hit a fault after which servers stop by design, such as a disk error (`FaultHarm`).
 * - The process started during a fault and gave up before it served, for example because it reached no peer.
 * - The process refused, without a panic, to start on data that a power failure or a disk error may have torn, and
 *   `mayRefuseTornFiles` accepts that.
 * - The node may be a job, and has ended with code 0.
 * - The node expects a supervisor to restart it, and it stopped in an orderly way.
 *
 * The run restarts such a node after the last heal. If the new process ends too, no fault explains it any more, unless
 * the node's data was damaged or deleted. The verdict is unknown if something outside the test killed a process.
 */

import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { isAnswered } from '../shared/answered.ts'
import {
  type Episode,
  findObservations,
  formatEpisodeName,
  readEpisodes,
  type TimedObservation,
} from '../shared/fault-events.ts'
import { formatTime, pluralize } from '../shared/format.ts'
import { findTornWriteFault, isHarmfulToData } from './tolerance.ts'

type Exit = TimedObservation<'exit'>

/** How long after a heal an exit may still be attributed to the fault, in ns. */
const EXIT_GRACE_NS = 30e9

/** How long a process that has served nobody counts as starting, in ns. */
const START_NS = 1e9

/** Signals that indicate a bug in the program. */
const FATAL_SIGNALS: readonly unknown[] = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE']

/** How a shell ends whose child has got one of them. */
const FATAL_CODES: readonly unknown[] = [139, 134, 135, 132, 136]

export interface CrashOptions {
  /** Whether a server may refuse to start on files that a fault has torn. Redis does so by design. */
  readonly mayRefuseTornFiles: boolean
}

export const createCrashChecker = (options: CrashOptions): Checker =>
  withRules([runRules.crash], (history) => {
    const exits = findObservations(history, 'exit')
    const episodes = readEpisodes(history)
    if (exits.length === 0) return judgeScheduledJobs(history, episodes)
    const explained = exits.map((exit) => ({
      exit,
      excuse: findExcuse(exit, episodes, history, options),
    }))
    const notes = explained.flatMap(({ exit, excuse }) =>
      excuse === undefined ? [] : [`${describeExit(exit)}. This is no crash: ${excuse}`],
    )
    const unexplained = explained.flatMap(({ exit, excuse }) => (excuse === undefined ? [exit] : []))
    const verdict = unexplained.length > 0 ? judgeExits(unexplained, episodes) : judgeScheduledJobs(history, episodes)
    return { ...verdict, stats: { exits: exits.length }, notes }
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
  if (failed === undefined) return { valid: true }
  const reason = `the scheduled job ${failed.node} failed in all its runs, also at ${formatTime(failed.time)}, without a fault`
  return { valid: 'unknown', code: 'unexpected-error', reason }
}

const judgeExits = (exits: readonly Exit[], episodes: readonly Episode[]): Verdict => {
  const crashes = exits.filter(({ killedBy }) => killedBy === undefined)
  if (crashes.length > 0) return { valid: false, anomalies: [describeCrashes(crashes, episodes)] }
  const killed = exits[0]!
  const what = `${killed.node} was killed at ${formatTime(killed.time)}`
  return killed.killedBy === 'lack-of-memory'
    ? { valid: 'unknown', code: 'starved-host', reason: `${what}: the host ran out of memory` }
    : { valid: 'unknown', code: 'killed-from-outside', reason: `${what}, and not by a fault` }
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
  return { type: 'crash', summary: describeExit(first) + more + restart, ops: [], node, time }
}

/** Returns the words after "ended with": `SIGSEGV in replay_log (libstore.so)`. */
export const describeEnding = ({ signal, exitCode, site }: Pick<Exit, 'signal' | 'exitCode' | 'site'>): string => {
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

/** Returns the reason why even a correct system might exit like this, or undefined if there is none. */
const findExcuse = (
  exit: Exit,
  episodes: readonly Episode[],
  history: History,
  { mayRefuseTornFiles }: CrashOptions,
): string | undefined => {
  if (exit.isNeverIntended === true) return undefined
  if (exit.hasFinished === true) return 'schism takes it for a job that has done its work'
  const harmful = episodes.findLast((episode) => mayHaveCausedExit(episode, exit))
  if (harmful !== undefined) return `a server may stop after the fault ${formatEpisodeName(harmful)}`
  if (exit.killedBy !== undefined) return undefined
  const tearing = findTornWriteFault(episodes, exit)
  // The option is about power failures. After a write that failed, any server may refuse its files.
  if (
    tearing !== undefined &&
    (mayRefuseTornFiles || tearing.fault === 'disk-error') &&
    isOrderly(exit) &&
    hasFailedToStart(exit, tearing.requestedAt, history)
  )
    return `a server may refuse a file that the fault ${formatEpisodeName(tearing)} has torn`
  const isSupervised = exit.isSupervised === true
  const fault = episodes.findLast((episode) => wasExposedTo(exit, episode))
  // Exit code 0 shows that the process has handled any exception in its log.
  if (isSupervised && (exit.exitCode === 0 || (isOrderly(exit) && fault !== undefined)))
    return 'the node expects a supervisor to restart it'
  if (fault === undefined || !(isSupervised || isOrderly(exit))) return undefined
  // A fault that follows a restart closely still hits the start. The first start ends before any fault.
  const sinceNs = Math.max(episodes[0]!.requestedAt, fault.requestedAt - START_NS)
  return hasFailedToStart(exit, sinceNs, history)
    ? `the process started during the fault ${formatEpisodeName(fault)}, and gave up`
    : undefined
}

const isOrderly = ({ hasFatalError, signal, exitCode }: Exit): boolean =>
  hasFatalError !== true && !FATAL_SIGNALS.includes(signal) && !FATAL_CODES.includes(exitCode)

const mayHaveCausedExit = (episode: Episode, exit: Exit): boolean => {
  const { harm, targets, requestedAt } = episode
  if (harm === undefined) return false
  // An injection that failed halfway records no targets, so assume that it may have hit any node.
  const isHit = harm === 'may-end-any-node' || targets.length === 0 || targets.includes(exit.node)
  return isHit && (isHarmfulToData(episode) ? requestedAt <= exit.time : wasExposedTo(exit, episode))
}

const findStart = ({ time, upMs = Number.POSITIVE_INFINITY }: Exit): number => time - upMs * 1e6

/** Whether the process was running during the fault, and exited during the fault or soon after it was healed. */
const wasExposedTo = (exit: Exit, { requestedAt, endedAt = Number.POSITIVE_INFINITY }: Episode) =>
  findStart(exit) <= endedAt && requestedAt <= exit.time && exit.time <= endedAt + EXIT_GRACE_NS

/** Whether the process started since a time, and answered no client. O(events) */
const hasFailedToStart = (exit: Exit, sinceNs: number, history: History): boolean => {
  const startedAt = findStart(exit)
  if (startedAt < sinceNs) return false
  const { type, process, time } = history.columns
  for (let position = 0; position < history.length && time[position]! <= exit.time; position++) {
    if (time[position]! < startedAt || type[position] !== INVOKE) continue
    if (process[position] === NEMESIS || history.nodeName(position) !== exit.node) continue
    if (isAnswered(history, position)) return false
  }
  return true
}
