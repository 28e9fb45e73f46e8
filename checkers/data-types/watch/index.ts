/**
 * Checks watches: streams that report every change to a set of keys, each with the revision of its transaction. The
 * guarantees are etcd's (etcd.io, learning/api_guarantees, Watch APIs):
 * - Ordered, unique, atomic: revisions only increase (`out-of-order`), no change is reported twice (`duplicated`), and
 *   all changes of a transaction arrive in one message (`split-transaction`).
 * - Resumable: a watch from a revision reports nothing before it (`before-start`) and everything from there on.
 * - Reliable: no change between the first and the last revision is missing (`missing`). The checker knows only the
 *   changes that were acknowledged or that some watch reported. So two watches that disagree prove a violation.
 * - Bookmarkable: no change up to revision N follows a progress notice for N (`after-progress`), and no notice is for a
 *   lower revision than the watch has already reported (`nonmonotonic-progress`).
 *
 * It also checks that:
 * - every reported change was written by a client (`phantom`), at that revision and with the same other values
 *   (`altered`);
 * - a linearizable read that begins after a report is at least as recent as the report (`unreadable`);
 * - an open watch reports a write within `graceMs` after it was acknowledged and all faults were healed
 *   (`undelivered`).
 *
 * Each call of a watch is checked separately, over the revisions that it covers. O(reported changes · log writes).
 */

import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import { type Rule, withRules } from '../../core/rule.ts'
import { watchRules } from '../../rules/messages.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import { explainUnhealedFault, findLastFault } from '../../shared/quiescence.ts'
import { findAlteredEvents } from './altered.ts'
import { type PhantomChange, WatchFormatter } from './anomalies.ts'
import { formatChange, readWatchHistory, type WatchHistory } from './events.ts'
import { findMissingChanges, findUndeliveredWrites } from './loss.ts'
import { findMisplacedNotices } from './order.ts'

/** The watch guarantees that can be checked, from weakest to strongest. */
export const watchPromises = ['ordered', 'complete', 'linearizable'] as const
export type WatchPromise = (typeof watchPromises)[number]

export interface WatchOptions {
  /**
   * The guarantee to check. With `ordered`, a watch may lose changes. With `complete` (the default), it must not. With
   * `linearizable`, reads must also be at least as recent as any change that a watch has already reported.
   */
  readonly promise?: WatchPromise | undefined
  /** How long a watch may take to report a change. Default: 10,000 ms. */
  readonly graceMs?: number | undefined
}

const listRules = (promise: WatchPromise): readonly Rule[] => {
  const { 'after-compaction': compaction, missing, undelivered, unreadable, ...ordered } = watchRules
  return [
    ...Object.values(ordered),
    ...(promise === 'ordered' ? [] : [compaction, missing, undelivered]),
    ...(promise === 'linearizable' ? [unreadable] : []),
  ]
}

export const createWatchChecker = ({ promise = 'complete', graceMs = 10_000 }: WatchOptions): Checker =>
  withRules(
    listRules(promise),
    defineChecker('watch', (history, meter) => {
      const events = readWatchHistory(history, meter)
      const { watches, writes } = events
      const misplaced = watches.flatMap((call) => findMisplacedNotices(call, meter))
      const formatter = new WatchFormatter(history)
      const anomalies = [
        ...formatter.formatMisplaced(misplaced),
        formatter.formatPhantom(findPhantoms(events)),
        formatter.formatAltered(findAlteredEvents(events)),
      ]
      const reasons: (string | undefined)[] = []
      if (promise !== 'ordered') {
        const unhealedFault = explainUnhealedFault(history)
        const undelivered =
          unhealedFault === undefined
            ? findUndeliveredWrites(history, events, { quiet: findLastFault(history), graceMs })
            : []
        anomalies.push(
          formatter.formatMissing(findMissingChanges(events, meter)),
          formatter.formatUndelivered(undelivered),
        )
        reasons.push(unhealedFault, explainUnreachedWrite(events))
      }
      if (promise === 'linearizable') anomalies.push(formatter.formatUnreadable(events))
      const reported = watches.reduce((sum, { notices }) => sum + notices.length, 0)
      const progressNotices = watches.flatMap(({ notices }) => notices).filter(({ changes }) => !changes).length
      const stats = {
        writes: writes.length,
        transactions: writes.filter(({ changes }) => changes.length > 1).length,
        watches: watches.length,
        reported,
        progressNotices,
      }
      return makeVerdict(anomalies, reasons, stats, reported === 0 ? 'no watch reported anything' : undefined)
    }),
  )

export const watchChecker: Checker = createWatchChecker({})

/** Finds changes that a watch reported before any client had tried to write them. */
const findPhantoms = ({ watches, attempts }: WatchHistory): readonly PhantomChange[] =>
  watches.flatMap((call) =>
    call.notices
      .flatMap(({ changes = [] }) => changes.map(formatChange))
      .filter((change) => !((attempts.get(change)?.[0]?.start ?? call.end) < call.end))
      .map((change) => ({ call, change })),
  )

/** Returns a reason for an unknown verdict if no watch reached the last acknowledged write. */
const explainUnreachedWrite = ({ watches, writes }: WatchHistory): string | undefined => {
  const last = writes.reduce((max, { revision }) => Math.max(max, revision), 0)
  return last === 0 || watches.some(({ from, to }) => from <= last && to >= last)
    ? undefined
    : `no watch reached the last acknowledged write (revision ${last})`
}

export default {
  summary: 'watches report every change once, in order, and from the requested revision on',
  check: watchChecker,
  configurable: defineOptions(
    {
      promise: {
        type: 'choice',
        summary: 'guarantee to check',
        choices: watchPromises,
        default: 'complete',
      },
      settle: {
        type: 'duration',
        summary: 'time for a watch to report a change without faults',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: 10_000,
      },
    },
    ({ promise, settle: graceMs }) => createWatchChecker({ promise, graceMs }),
  ),
} satisfies CheckerPlugin
