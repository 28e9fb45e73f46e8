/** Reduces operations that violate a model together to a smallest set of them that still does. */

import { type History, HistoryBuilder, NONE } from '../core/history/history.ts'
import { unlessOutOfLimits } from './limits.ts'

/**
 * Takes items out as long as the rest violates: blocks of halving size first, then single items until none can go.
 * The result is larger where `violates` throws OutOfLimits. With k needed items of n this asks O(k log n) times.
 * @param without what stays of `kept` when some of it goes: other items may have to go as well, because without their
 *   cause they would violate by themselves
 */
export const minimize = <T>(
  items: readonly T[],
  violates: (rest: readonly T[]) => boolean,
  without: (kept: readonly T[], dropped: readonly T[]) => readonly T[] = removeItems,
): readonly T[] => {
  let kept = items
  const removeBlocks = (size: number): void => {
    for (let at = 0; at < kept.length; ) {
      const rest = without(kept, kept.slice(at, at + size))
      if (rest.length > 0 && violates(rest)) kept = rest
      else at += size
    }
  }
  const removeAll = (): void => {
    for (let size = kept.length >> 1; size > 1; size >>= 1) removeBlocks(size)
    for (let before = 0; kept.length !== before; ) {
      before = kept.length
      removeBlocks(1)
    }
  }
  unlessOutOfLimits(removeAll, () => {})
  return kept
}

const removeItems = <T>(kept: readonly T[], dropped: readonly T[]): readonly T[] => {
  const gone = new Set(dropped)
  return kept.filter((item) => !gone.has(item))
}

export interface RestrictedHistory {
  readonly history: History
  /** Position of each of its events in the whole history. */
  readonly from: Int32Array
}

/** @param invocations positions of the invocations, which keep their indexes and times */
export const restrictHistory = (
  whole: History,
  invocations: Iterable<number>,
): RestrictedHistory => {
  const { partner } = whole.columns
  const positions: number[] = []
  for (const position of invocations) {
    positions.push(position)
    if (partner[position] !== NONE) positions.push(partner[position]!)
  }
  const from = Int32Array.from(positions).sort()
  const builder = new HistoryBuilder()
  for (const position of from) builder.add(whole.event(position))
  return { history: builder.build(), from }
}
