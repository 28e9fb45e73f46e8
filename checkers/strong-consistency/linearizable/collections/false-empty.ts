/**
 * Finds removals that found nothing although an element was there all the time (VWit of Henzinger, Sezgin and
 * Vafeiadis, CONCUR 2013). In a queue or stack such a removal is legal if it contains a gap in which no element
 * was certainly there.
 */
import { certainFrom, certainTo, type Lifetimes, type Suspects } from './lifetimes.ts'

/** The first such removal with the elements that cover it. O(n). */
export const findFalseEmpty = (all: Lifetimes): Suspects | undefined => {
  if (all.empties.length === 0) return undefined
  const { longest, held } = findCoverage(all)
  for (let d = 0; d < all.empties.length; d++) {
    const from = all.emptyFrom[d]!
    const to = all.emptyTo[d]!
    if (held[from]! < to) continue
    const elements: number[] = []
    for (let gap = from; gap < to; gap = certainTo(all, longest[gap]!)) elements.push(longest[gap]!)
    return { elements, empties: [d] }
  }
  return undefined
}

/** By gap: the element certainly there that stays longest, or -1; and the next gap without one. */
const findCoverage = (all: Lifetimes): { longest: Int32Array; held: Int32Array } => {
  const { size, span } = all
  const longest = new Int32Array(span + 1).fill(-1)
  for (let i = 0; i < size; i++) {
    const from = certainFrom(all, i)
    if (from < certainTo(all, i)) longest[from] = i
  }
  let best = -1
  for (let gap = 0; gap < span; gap++) {
    const begun = longest[gap]!
    if (begun >= 0 && (best < 0 || certainTo(all, begun) > certainTo(all, best))) best = begun
    longest[gap] = best >= 0 && certainTo(all, best) > gap ? best : -1
  }
  const held = new Int32Array(span + 1)
  held[span] = span
  for (let gap = span - 1; gap >= 0; gap--) held[gap] = longest[gap]! < 0 ? gap : held[gap + 1]!
  return { longest, held }
}
