/**
 * Reports an `assertion` anomaly for each assertion that failed inside the system: a false `always`, a reached
 * `unreachable`, or a broken invariant of a simulation.
 *
 * Real servers also assert that their disks work. The following failures are excused:
 * - The assertion is about an I/O error, and the node has met a fault that causes such errors.
 * - A fault has damaged the node's files. The node may then even crash (`processes.ts`).
 */

import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import { mergeExcuses, type UsedExcuse } from '../core/excuses.ts'
import { type History, NEMESIS } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import {
  type Episode,
  findObservations,
  formatEpisodeName,
  readEpisodes,
  type TimedObservation,
} from '../shared/fault-events.ts'
import { formatTime, pluralize } from '../shared/format.ts'

type Failure = TimedObservation<'assertion'>

/**
 * Matches the operating system's errors for a failed or full disk and for a lack of resources, and reports of failed
 * I/O.
 */
const IO_ERROR =
  /\b(EIO|ENOSPC|EROFS|EDQUOT|EMFILE|ENOMEM)\b|no space left|input\/output error|read-only file system|too many open files|cannot allocate memory|\b(write|read|f?sync|flush|disk|i\/o) (error|fail)|\b(error|failed|unable)( to)? (writ|f?sync|flush)/i

/** Details often have a whole stack trace, which is too much for a failure that needs no attention. */
const DETAIL_LENGTH = 240

const PROBE_NOTE =
  'The assertion failed at the end, while schism checked that the system still answers. The history lacks the operations of that check'

export const assertionChecker: Checker = withRules([runRules.assertion], (history) => {
  const failures = findObservations(history, 'assertion')
  const [unread] = findObservations(history, 'unread-assertions')
  const otherwise: Verdict = unread
    ? {
        valid: 'unknown',
        reason: `the assertions of ${unread.node} could not be read: ${unread.reason}`,
      }
    : { valid: true }
  if (failures.length === 0) return otherwise
  const episodes = readEpisodes(history)
  const used: UsedExcuse[] = []
  const byMessage = new Map<string, Failure[]>()
  for (const failure of failures) {
    const { message } = failure
    const excuse = episodes.findLast((episode) => isExcusedBy(episode, failure))
    if (excuse === undefined) byMessage.set(message, [...(byMessage.get(message) ?? []), failure])
    else {
      const detail = `${describe(failure).slice(0, DETAIL_LENGTH)}. The fault ${formatEpisodeName(excuse)} explains this`
      used.push({ name: 'assertion-after-disk-fault', count: 1, detail })
    }
  }
  const [first, ...rest] = [...byMessage.values()].map(toAnomaly)
  const notes = first !== undefined && isDuringProbe(history, first.time!) ? [PROBE_NOTE] : []
  const found = { stats: { failures: failures.length }, notes, excuses: mergeExcuses(used) }
  return first === undefined ? { ...otherwise, ...found } : { valid: false, anomalies: [first, ...rest], ...found }
})

/** The liveness probe follows the last recorded operation of the final phase. */
const isDuringProbe = (history: History, at: number): boolean => {
  const { process, time } = history.columns
  const lastOperation = process.findLastIndex((one) => one !== NEMESIS)
  const final = findObservations(history, 'phase').find(({ phase }) => phase === 'final')
  const after = Math.max(final?.time ?? Infinity, time[lastOperation] ?? 0)
  return at > after && findObservations(history, 'probe').some((probe) => at <= probe.time)
}

/** Whether an earlier fault of the node's disk or resources explains a failure with this text. */
export const explainsFailure = ({ harm, targets }: Episode, node: string, text: string): boolean => {
  // An injection that failed halfway records no targets, so assume that it may have hit any node.
  if (targets.length > 0 && !targets.includes(node)) return false
  return harm === 'damages-data' || ((harm === 'may-end-targets' || harm === 'tears-data') && IO_ERROR.test(text))
}

const isExcusedBy = (episode: Episode, { node, time, message, details = '', isFromSdk }: Failure): boolean =>
  isFromSdk === true && episode.requestedAt <= time && explainsFailure(episode, node, `${message} ${details}`)

/** Describes the first failure of an assertion and only counts the others, because they are often its consequences. */
const toAnomaly = (failures: readonly Failure[]): Anomaly => {
  const first = failures[0]!
  const others = failures.length - 1
  const more = others === 0 ? '' : ` (and ${pluralize(others, 'later failure')})`
  const { node, time, message } = first
  return { type: 'assertion', summary: describe(first) + more, ops: [], node, time, cause: { message } }
}

const describe = ({ node, time, message, details, isFromSdk }: Failure): string => {
  // An SDK's records have no time, so schism knows only when it read them.
  const when = `${isFromSdk ? 'by' : 'at'} ${formatTime(time)}`
  return `"${message}" failed on ${node} ${when}${details === undefined ? '' : `: ${details}`}`
}
