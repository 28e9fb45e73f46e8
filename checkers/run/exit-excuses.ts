/**
 * Decides whether even a correct server might end as a process has. Each reason is an entry of `core/excuses.ts`.
 *
 * An exit is *orderly* if there is no sign of a panic, an uncaught exception or a fatal signal. Many servers abort by
 * design when their disk returns an error. None reads a bad pointer by design.
 */

import type { ExcuseName } from '../core/excuses.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { isAnswered } from '../shared/answered.ts'
import { changesClocks } from '../shared/clock-shift.ts'
import { type Episode, formatEpisodeName, type Observation, type TimedObservation } from '../shared/fault-events.ts'
import { findTornWriteFault, isHarmfulToData } from './tolerance.ts'

type Exit = TimedObservation<'exit'>
/** An exit as a running test sees it, before the history gives it a time. */
export type Ending = Extract<Observation, { kind: 'exit' }>

/** The faults after which a system may declare that it stops on purpose. */
export type StopCause = 'clock' | 'membership'

export interface CrashOptions {
  /** Whether a server may refuse to start on files that a fault has torn. Redis does so by design. */
  readonly mayRefuseTornFiles: boolean
  readonly stopsAfter?: readonly StopCause[]
}

export interface ExitExcuse {
  readonly name: ExcuseName
  readonly why: string
}

/** How long after a heal an exit may still be attributed to the fault, in ns. */
export const EXIT_GRACE_NS = 30e9

/** How long a process that has served nobody counts as starting, in ns. */
const START_NS = 1e9

/** Each signal, and the exit code of a shell whose child has got it. A mapped file gives SIGBUS for a disk error. */
const ABORTS: readonly unknown[] = ['SIGABRT', 134, 'SIGBUS', 135, 'SIGTRAP', 133]
const BUGS: readonly unknown[] = ['SIGSEGV', 139, 'SIGILL', 132, 'SIGFPE', 136, 'SIGSYS', 159]

const hasEndedWith = (endings: readonly unknown[], { signal, exitCode, site }: Ending): boolean =>
  [signal, exitCode, site?.signal].some((one) => endings.includes(one))

export const isOrderly = (exit: Ending): boolean =>
  exit.hasFatalError !== true && !hasEndedWith(ABORTS, exit) && !hasEndedWith(BUGS, exit)

/** Whether an exit is neither the end of a job nor a service's way to ask for a restart. It judges nothing. */
export const looksLikeCrash = (exit: Ending): boolean =>
  exit.hasFinished !== true && !(exit.isSupervised === true && (exit.exitCode === 0 || isOrderly(exit)))

export const findStart = ({ time, upMs = Number.POSITIVE_INFINITY }: Exit): number => time - upMs * 1e6

/** Whether the process was running during the fault, and exited during the fault or soon after it was healed. */
const wasExposedTo = (exit: Exit, { requestedAt, endedAt = Number.POSITIVE_INFINITY }: Episode): boolean =>
  findStart(exit) <= endedAt && requestedAt <= exit.time && exit.time <= endedAt + EXIT_GRACE_NS

/** An injection that failed halfway records no targets, so it may have hit any node. */
const hasHit = ({ targets }: Episode, { node }: Exit): boolean => targets.length === 0 || targets.includes(node)

export const toStopCause = (episode: Episode): StopCause => (changesClocks(episode) ? 'clock' : 'membership')

/** The clock and membership faults that a process has met before an exit. */
export const listClusterFaults = (exit: Exit, episodes: readonly Episode[]): readonly Episode[] =>
  episodes.filter((one) => one.harm === 'may-end-any-node' && wasExposedTo(exit, one))

const stopsAfter = (name: ExcuseName, episode: Episode | undefined): ExitExcuse | undefined =>
  episode && { name, why: `a server may stop after the fault ${formatEpisodeName(episode)}` }

const excuseByDisk = (exit: Exit, episodes: readonly Episode[]): ExitExcuse | undefined => {
  const own = episodes.filter((one) => one.harm && one.harm !== 'may-end-any-node' && hasHit(one, exit))
  const damage = own.findLast((one) => isHarmfulToData(one) && one.requestedAt <= exit.time)
  if (damage !== undefined) return stopsAfter('exit-on-damaged-data', damage)
  if (hasEndedWith(BUGS, exit)) return undefined
  const mayEnd = (one: Episode): boolean => wasExposedTo(exit, one) && (isOrderly(exit) || !one.effects.failsNoCall)
  return stopsAfter('exit-after-local-fault', own.findLast(mayEnd))
}

const excuseByCluster = (exit: Exit, episodes: readonly Episode[], declared: readonly StopCause[]) => {
  const faults = listClusterFaults(exit, episodes)
  // A node also stops if the clocks of all others are wrong.
  const isDeclared = (one: Episode): boolean =>
    declared.includes(toStopCause(one)) && (toStopCause(one) === 'clock' || hasHit(one, exit) || isOrderly(exit))
  if (faults.some(isDeclared) && !hasEndedWith(BUGS, exit))
    return stopsAfter('declared-stop', faults.findLast(isDeclared))
  const isOnlyCause = episodes.every((one) => faults.includes(one) || !wasExposedTo(exit, one))
  const own = faults.findLast((one) => hasHit(one, exit))
  return isOrderly(exit) && isOnlyCause ? stopsAfter('orderly-stop', own) : undefined
}

/** Returns the reason why even a correct system might exit like this, or undefined if there is none. */
export const findExitExcuse = (
  exit: Exit,
  episodes: readonly Episode[],
  history: History,
  options: CrashOptions,
): ExitExcuse | undefined => {
  if (exit.isNeverIntended === true) return undefined
  if (exit.hasFinished === true)
    return { name: 'finished-job', why: 'schism takes it for a job that has done its work' }
  const byDisk = excuseByDisk(exit, episodes)
  if (byDisk !== undefined || exit.killedBy !== undefined) return byDisk
  const byCluster = excuseByCluster(exit, episodes, options.stopsAfter ?? [])
  if (byCluster !== undefined) return byCluster
  const tearing = findTornWriteFault(episodes, exit)
  // The option is about power failures. After a write that failed, any server may refuse its files.
  if (
    tearing !== undefined &&
    (options.mayRefuseTornFiles || tearing.effects.diskError === 'broken') &&
    isOrderly(exit) &&
    hasFailedToStart(exit, tearing.requestedAt, history)
  )
    return {
      name: 'refused-torn-files',
      why: `a server may refuse a file that the fault ${formatEpisodeName(tearing)} has torn`,
    }
  const isSupervised = exit.isSupervised === true
  const exposures = episodes.filter((episode) => !episode.effects.isCommand && wasExposedTo(exit, episode))
  // Exit code 0 shows that the process has handled any exception in its log.
  if (isSupervised && (exit.exitCode === 0 || (isOrderly(exit) && exposures.length > 0)))
    return { name: 'supervised-exit', why: 'the node expects a supervisor to restart it' }
  // Many applications throw if their database is not there at their start. A wrong clock takes no peer away.
  const mayThrow = isSupervised && !hasEndedWith([...ABORTS, ...BUGS], exit)
  const fault = exposures.findLast(({ harm }) => isOrderly(exit) || (mayThrow && harm !== 'may-end-any-node'))
  // A fault that follows a restart closely still hits the start. The first start ends before any fault.
  return fault && hasFailedToStart(exit, Math.max(episodes[0]!.requestedAt, fault.requestedAt - START_NS), history)
    ? { name: 'gave-up-at-start', why: `the process started during the fault ${formatEpisodeName(fault)}, and gave up` }
    : undefined
}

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
