/**
 * Finds changes that a watch failed to report, although an acknowledgement or another watch proves that they happened.
 */
import { type History, NONE } from '../../core/history/history.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { binarySearch } from '../../shared/sorting.ts'
import { formatChange, type KeyChange, type KnownTransaction, type WatchCall, type WatchHistory } from './events.ts'

export interface MissingChange {
  readonly change: KeyChange
  readonly source: KnownTransaction
  readonly call: WatchCall
}

/**
 * Finds committed changes that a watch skipped: their revision lies within the range of a call, but the call did not
 * report them. O(reported changes · log transactions).
 */
export const findMissingChanges = (
  { watches, writes }: WatchHistory,
  meter: ResourceMeter,
): readonly MissingChange[] => {
  const sources = [...writes, ...watches.flatMap(listReportedTransactions)].sort(
    (a, b) => a.revision - b.revision || a.start - b.start,
  )
  meter.hold(sources.length * 80)
  return watches.flatMap((call): MissingChange[] => {
    const reported = new Map<number, Set<string>>()
    for (const { revision, changes = [] } of call.notices) {
      const names = reported.get(revision) ?? new Set()
      for (const change of changes) names.add(formatChange(change))
      reported.set(revision, names)
    }
    const missing: MissingChange[] = []
    const first = binarySearch(0, sources.length, (at) => sources[at]!.revision >= call.from)
    for (let at = first; at < sources.length; at++) {
      meter.step()
      const source = sources[at]!
      if (source.revision > call.to) break
      const names = reported.get(source.revision)
      for (const change of source.changes) if (!names?.has(formatChange(change))) missing.push({ change, source, call })
    }
    return missing
  })
}

const listReportedTransactions = ({ notices, start }: WatchCall): readonly KnownTransaction[] =>
  notices.flatMap(({ revision, changes }) => (changes === undefined ? [] : [{ revision, changes, start, acked: NONE }]))

/** An acknowledged write that an open watch did not report within the grace period. */
export interface UndeliveredWrite {
  readonly source: KnownTransaction
  /** The first and the last call of the watch. */
  readonly first: WatchCall
  readonly last: WatchCall
}

/**
 * Finds writes that a watch did not report, although it stayed open for `graceMs` after both the acknowledgement and
 * the last fault.
 * @param quiet position of the last fault event, or -1
 */
export const findUndeliveredWrites = (
  history: History,
  { watches, writes }: WatchHistory,
  { quiet, graceMs }: { readonly quiet: number; readonly graceMs: number },
): readonly UndeliveredWrite[] => {
  const { time } = history.columns
  return findChains(history, watches).flatMap(({ first, last }) => {
    if (first === last || last.isCompacted) return []
    const since = Math.max(quiet, first.end)
    return writes
      .filter(({ revision, acked }) => {
        const opened = Math.max(since, acked)
        const isDue = opened < last.end && time[last.end]! - time[opened]! >= graceMs * 1e6
        return isDue && revision >= last.from && revision > last.to
      })
      .map((source) => ({ source, first, last }))
  })
}

/** Groups successive calls into watches, and returns the first and the last call of each watch. */
const findChains = (
  { columns: { process } }: History,
  watches: readonly WatchCall[],
): readonly Pick<UndeliveredWrite, 'first' | 'last'>[] => {
  const open = new Map<number, { readonly first: WatchCall; last: WatchCall }>()
  const chains: { readonly first: WatchCall; last: WatchCall }[] = []
  for (const call of watches) {
    const before = open.get(process[call.start]!)
    if (call.continues && before !== undefined) {
      before.last = call
      continue
    }
    const chain = { first: call, last: call }
    open.set(process[call.start]!, chain)
    chains.push(chain)
  }
  return chains
}
