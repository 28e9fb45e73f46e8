/** Minimizes a set of operations that violates a model. */

import { type History, HistoryBuilder, NONE } from '../core/history/history.ts'
import { withLimitFallback } from './limits.ts'

/**
 * Shrinks `items` to a subset that still violates the model and from which no single item can be removed.
 *
 * In the style of delta debugging (Zeller and Hildebrandt 2002), it tries to remove blocks of half the items, then of a
 * quarter, and so on, and finally single items until nothing changes. If only items 2 and 7 of 1…8 are needed, neither
 * half can go; the pairs (3, 4) and (5, 6) can, and then 1 and 8.
 *
 * If k of n items are needed, this takes O(k log n) calls of `violates`. If `violates` throws LimitExceededError, the
 * smallest subset found so far is returned.
 * @param without removes `dropped` from `kept`. It may also remove dependent items, such as the reads of a dropped
 * write, which would otherwise form a new violation.
 */
export const minimize = <T>(
  items: readonly T[],
  violates: (rest: readonly T[]) => boolean,
  without: (kept: readonly T[], dropped: readonly T[]) => readonly T[] = removeItems,
): readonly T[] => {
  let kept = items
  const removeBlocks = (size: number): void => {
    for (let at = 0; at < kept.length;) {
      const rest = without(kept, kept.slice(at, at + size))
      if (rest.length > 0 && violates(rest)) kept = rest
      else at += size
    }
  }
  const removeAll = (): void => {
    for (let size = kept.length >> 1; size > 1; size >>= 1) removeBlocks(size)
    for (let before = 0; kept.length !== before;) {
      before = kept.length
      removeBlocks(1)
    }
  }
  withLimitFallback(removeAll, () => {})
  return kept
}

const removeItems = <T>(kept: readonly T[], dropped: readonly T[]): readonly T[] => {
  const removed = new Set(dropped)
  return kept.filter((item) => !removed.has(item))
}

export interface RestrictedHistory {
  readonly history: History
  /** For each event of `history`, its position in the original history. */
  readonly from: Int32Array
}

/**
 * Returns a history with only the given operations. Events keep their indexes and times.
 * @param invocations the positions of the operations' invocations
 */
export const restrictHistory = (original: History, invocations: Iterable<number>): RestrictedHistory => {
  const { partner } = original.columns
  const positions: number[] = []
  for (const position of invocations) {
    positions.push(position)
    if (partner[position] !== NONE) positions.push(partner[position]!)
  }
  const from = Int32Array.from(positions).sort()
  const builder = new HistoryBuilder()
  for (const position of from) builder.add(original.event(position))
  return { history: builder.build(), from }
}
