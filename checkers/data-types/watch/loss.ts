/** Changes that a watch should have reported: other operations of the history prove that they happened. */
import { type History, NONE } from '../../core/history/history.ts'
import type { Meter } from '../../shared/limits.ts'
import {
  type Change,
  type Events,
  type KnownTransaction,
  nameOf,
  type WatchCall,
} from './events.ts'

export interface Missing {
  readonly change: Change
  readonly source: KnownTransaction
  readonly call: WatchCall
}

/** Finds known changes that a call did not report, although it covers their revisions. O(reported changes · log transactions). */
export const findMissing = ({ watches, writes }: Events, meter: Meter): readonly Missing[] => {
  const sources = [...writes, ...watches.flatMap(reportedBy)].sort(
    (a, b) => a.revision - b.revision || a.start - b.start,
  )
  meter.hold(sources.length * 80)
  return watches.flatMap((call): Missing[] => {
    const told = new Map<number, Set<string>>()
    for (const { revision, changes = [] } of call.notices) {
      const names = told.get(revision) ?? new Set()
      for (const change of changes) names.add(nameOf(change))
      told.set(revision, names)
    }
    const missing: Missing[] = []
    for (let at = firstFrom(sources, call.from); at < sources.length; at++) {
      meter.step()
      const source = sources[at]!
      if (source.revision > call.to) break
      const names = told.get(source.revision)
      for (const change of source.changes)
        if (!names?.has(nameOf(change))) missing.push({ change, source, call })
    }
    return missing
  })
}

const reportedBy = ({ notices, start }: WatchCall): readonly KnownTransaction[] =>
  notices.flatMap(({ revision, changes }) =>
    changes === undefined ? [] : [{ revision, changes, start, acked: NONE }],
  )

/** The index of the first source with at least this revision. */
const firstFrom = (sources: readonly KnownTransaction[], revision: number): number => {
  let [low, high] = [0, sources.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (sources[middle]!.revision < revision) low = middle + 1
    else high = middle
  }
  return low
}

/** An acknowledged write that an open watch has not reported for a long time. */
export interface Undelivered {
  readonly source: KnownTransaction
  /** The first and the last call of the watch. */
  readonly first: WatchCall
  readonly last: WatchCall
}

/**
 * Finds writes that a watch did not report, although it stayed open for `graceMs` after both the acknowledgement and the
 * last fault.
 * @param quiet position of the last fault event, or -1
 */
export const findUndelivered = (
  history: History,
  { watches, writes }: Events,
  { quiet, graceMs }: { readonly quiet: number; readonly graceMs: number },
): readonly Undelivered[] => {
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

/** The first and the last call of each watch. */
const findChains = (
  { columns: { process } }: History,
  watches: readonly WatchCall[],
): readonly Pick<Undelivered, 'first' | 'last'>[] => {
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
