/**
 * Watches: streams that report every change of a set of keys, each with the revision of its transaction. The guarantees
 * are those that etcd names (etcd.io, learning/api_guarantees, Watch APIs):
 * - Ordered, unique, atomic: revisions only grow (`out-of-order`), no change is reported twice (`duplicated`), and one
 *   message has all changes of a transaction (`split-transaction`).
 * - Resumable: a watch from a revision reports nothing before it (`before-start`) and everything from there on.
 * - Reliable: no change between the first and the last revision is missing (`missing`). The log of changes is known only
 *   in part: from acknowledged writes and from the reports of other watches. Two watches that differ are proof enough.
 * - Bookmarkable: after the notice "all up to revision N" no change up to N follows (`after-progress`), and no notice names a
 *   revision before one that the watch has reported (`nonmonotonic-progress`).
 *
 * Besides, every reported change was written by a client (`phantom`), at that revision and with the same other values (`altered`).
 * A linearizable read that begins after a report is
 * at least as recent (`unreadable`). A watch that stays silent is a violation (`undelivered`) if it is open for `graceMs`
 * after a write was acknowledged and all faults were healed.
 *
 * Every call of a watch is checked by itself, with the range of revisions that it covers. O(reported changes · log writes).
 */
import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import { explainUnrest, findLastFault } from '../../shared/quiescence.ts'
import { findAltered } from './altered.ts'
import { type Phantom, WatchFormatter } from './anomalies.ts'
import { type Events, nameOf, readEvents } from './events.ts'
import { findMissing, findUndelivered } from './loss.ts'
import { findMisplaced } from './order.ts'

/** From weak to strong. */
export const watchPromises = ['ordered', 'complete', 'linearizable'] as const
export type WatchPromise = (typeof watchPromises)[number]

export interface WatchOptions {
  /**
   * ordered: changes may be lost; complete: no change is lost; linearizable: also, reads are at least as recent as earlier
   * reports. `complete` unless given.
   */
  readonly promise?: WatchPromise | undefined
  /** How long a watch may take to report a change; 10,000 unless given. */
  readonly graceMs?: number | undefined
}

export const watchWith = ({ promise = 'complete', graceMs = 10_000 }: WatchOptions): Checker =>
  defineChecker('watch', (history, meter) => {
    const events = readEvents(history, meter)
    const { watches, writes } = events
    const misplaced = watches.flatMap((call) => findMisplaced(call, meter))
    const formatter = new WatchFormatter(history)
    const anomalies = [
      ...formatter.formatMisplaced(misplaced),
      formatter.formatPhantom(findPhantoms(events)),
      formatter.formatAltered(findAltered(events)),
    ]
    const reasons: (string | undefined)[] = []
    if (promise !== 'ordered') {
      const open = explainUnrest(history)
      const undelivered =
        open === undefined
          ? findUndelivered(history, events, { quiet: findLastFault(history), graceMs })
          : []
      anomalies.push(
        formatter.formatMissing(findMissing(events, meter)),
        formatter.formatUndelivered(undelivered),
      )
      reasons.push(open, explainEnd(events))
    }
    if (promise === 'linearizable') anomalies.push(formatter.formatUnreadable(events))
    const reported = watches.reduce((sum, { notices }) => sum + notices.length, 0)
    const stats = { writes: writes.length, watches: watches.length, reported }
    return makeVerdict(
      anomalies,
      reasons,
      stats,
      reported === 0 ? 'no watch reported anything' : undefined,
    )
  })

export const watch: Checker = watchWith({})

/** Reported changes that no client had written by then. */
const findPhantoms = ({ watches, attempts }: Events): readonly Phantom[] =>
  watches.flatMap((call) =>
    call.notices
      .flatMap(({ changes = [] }) => changes.map(nameOf))
      .filter((change) => !((attempts.get(change)?.[0]?.start ?? call.end) < call.end))
      .map((change) => ({ call, change })),
  )

/** Why the history does not show whether watches reported the last writes. */
const explainEnd = ({ watches, writes }: Events): string | undefined => {
  const last = writes.reduce((most, { revision }) => Math.max(most, revision), 0)
  return last === 0 || watches.some(({ from, to }) => from <= last && to >= last)
    ? undefined
    : `no watch reached the last acknowledged write (revision ${last})`
}

export default {
  summary: 'watches report every change once, in order, and from the requested revision on',
  check: watch,
  configurable: defineOptions(
    {
      promise: {
        type: 'choice',
        summary: 'guarantee to check',
        choices: watchPromises,
        default: 'complete',
      },
      'grace-ms': {
        type: 'integer',
        summary: 'time for a watch to report a change without faults',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: 10_000,
      },
    },
    ({ promise, 'grace-ms': graceMs }) => watchWith({ promise, graceMs }),
  ),
} satisfies CheckerPlugin
