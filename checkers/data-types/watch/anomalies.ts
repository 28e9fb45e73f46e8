/** Formats watch anomalies. Each type gets one sentence and a minimal proof. */
import type { Anomaly } from '../../core/checker.ts'
import { type History, NONE } from '../../core/history/history.ts'
import { makeAnomaly, pluralize } from '../../shared/format.ts'
import { findNodeName } from '../../shared/quiescence.ts'
import type { AlteredEvent } from './altered.ts'
import { formatChange, type WatchCall, type WatchHistory } from './events.ts'
import type { MissingChange, UndeliveredWrite } from './loss.ts'
import type { MisplacedNotice } from './order.ts'

/** A change that a watch reported before any client had tried to write it. */
export interface PhantomChange {
  readonly call: WatchCall
  readonly change: string
}

export class WatchFormatter {
  constructor(private readonly history: History) {}

  /** Returns one anomaly per type, with the first occurrence as its example. */
  formatMisplaced(found: readonly MisplacedNotice[]): readonly Anomaly[] {
    return [...new Set(found.map(({ type }) => type))].map((type) => {
      const all = found.filter((one) => one.type === type)
      const { call, revision, other } = all[0]!
      const why = {
        'before-start': `although it had asked for changes from revision ${other} on`,
        'out-of-order':
          revision < call.from
            ? `although the same watch had covered all revisions before ${other}`
            : `after revision ${other}`,
        duplicated: 'twice',
        'split-transaction': 'in two messages, each with a part of its changes',
        'after-progress': `after the notice that all changes up to revision ${other} had been reported`,
        'nonmonotonic-progress': `as a progress notice, although the watch had reached revision ${other}`,
      }[type]
      const text = `${pluralize(all.length, 'report')} ${headings[type]}: ${this.describeWatcher(call)} got revision ${revision} ${why}`
      return makeAnomaly(this.history, type, text, [call.start])
    })
  }

  formatPhantom(found: readonly PhantomChange[]): Anomaly | undefined {
    const [first] = found
    if (first === undefined) return undefined
    const { call, change } = first
    const text = `${pluralize(found.length, 'change')} reported that no client had made: ${this.describeWatcher(call)} got ${change}`
    return makeAnomaly(this.history, 'phantom', text, [call.start])
  }

  formatAltered(found: readonly AlteredEvent[]): Anomaly | undefined {
    const [first] = found
    if (first === undefined) return undefined
    const { call, write, why } = first
    const text = `${pluralize(found.length, 'change')} not reported as written: ${this.describeWatcher(call)} got ${why}`
    return makeAnomaly(this.history, 'altered', text, [write.start, call.start])
  }

  formatMissing(found: readonly MissingChange[]): Anomaly | undefined {
    const [first] = found
    if (first === undefined) return undefined
    const { change, source, call } = first
    const proof =
      source.acked === NONE
        ? `${this.describeWatcher(source)} got`
        : `process ${this.history.columns.process[source.start]} wrote`
    const text =
      `${pluralize(found.length, 'change')} missing from watches: ${this.describeWatcher(call)} covered revisions ${call.from} to ` +
      `${call.to} without ${formatChange(change)} of revision ${source.revision}, which ${proof}`
    return makeAnomaly(this.history, 'missing', text, [source.start, call.start])
  }

  formatUndelivered(found: readonly UndeliveredWrite[]): Anomaly | undefined {
    const [one] = found
    if (one === undefined) return undefined
    const { source, first, last } = one
    const text =
      `${pluralize(found.length, 'acknowledged write')} not reported: the watch of ${this.describeWatcher(last)} was open until ` +
      `${this.history.moment(last.end)} without revision ${source.revision}, acknowledged at ${this.history.moment(source.acked)}`
    return makeAnomaly(this.history, 'undelivered', text, [source.start, first.start, last.start])
  }

  /**
   * Reports the first stale read: it began after a watch had delivered some revision, yet returned an older revision.
   */
  formatUnreadable({ watches, reads }: WatchHistory): Anomaly | undefined {
    const reports = watches
      .map((call) => ({ call, newest: findNewestRevision(call) }))
      .sort((a, b) => a.call.end - b.call.end)
    let next = 0
    let known: (typeof reports)[number] | undefined
    for (const { start, revision } of reads) {
      for (; next < reports.length && reports[next]!.call.end < start; next++)
        if (known === undefined || reports[next]!.newest > known.newest) known = reports[next]
      if (known === undefined || known.newest <= revision) continue
      const text =
        `a read returned revision ${revision}, although ${this.describeWatcher(known.call)} had already got a change of ` +
        `revision ${known.newest}`
      return makeAnomaly(this.history, 'unreadable', text, [known.call.start, start])
    }
    return undefined
  }

  private describeWatcher({ start }: { readonly start: number }): string {
    const node = findNodeName(this.history, start)
    return `process ${this.history.columns.process[start]}${node === undefined ? '' : ` at ${node}`}`
  }
}

const findNewestRevision = ({ notices }: WatchCall): number =>
  notices.reduce((max, { revision, changes }) => (changes === undefined ? max : Math.max(max, revision)), 0)

const headings: Readonly<Record<MisplacedNotice['type'], string>> = {
  'before-start': 'before the requested start',
  'out-of-order': 'out of order',
  duplicated: 'repeated',
  'split-transaction': 'of a part of a transaction',
  'after-progress': 'after a progress notice',
  'nonmonotonic-progress': 'of progress that went back',
}
