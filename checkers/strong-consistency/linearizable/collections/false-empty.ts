/**
 * Finds removals that reported an empty collection although it was never empty while they ran (VWit in Henzinger,
 * Sezgin and Vafeiadis, CONCUR 2013). In a queue or stack, such a removal is legal if its interval contains a gap in
 * which no element is certainly present. Several elements may cover the interval between them: 1 is present when the
 * removal begins, and 2 is inserted before 1 is removed.
 */
import { type ElementLifetimes, getPresenceEnd, getPresenceStart, type ViolatingElements } from './lifetimes.ts'

/**
 * Finds the first removal that wrongly reported an empty collection, and the elements that were present while it ran.
 * O(n).
 */
export const findFalseEmpty = (all: ElementLifetimes): ViolatingElements | undefined => {
  if (all.empties.length === 0) return undefined
  const { longest, nextEmpty } = findCoverage(all)
  for (let d = 0; d < all.empties.length; d++) {
    const from = all.emptyFrom[d]!
    const to = all.emptyTo[d]!
    if (nextEmpty[from]! < to) continue
    const elements: number[] = []
    for (let gap = from; gap < to; gap = getPresenceEnd(all, longest[gap]!)) elements.push(longest[gap]!)
    return { elements, empties: [d] }
  }
  return undefined
}

/**
 * Computes two arrays over the gaps between events. `longest` is the certainly present element that stays longest, or
 * -1. `nextEmpty` is the first gap from here on in which the collection may be empty.
 */
const findCoverage = (all: ElementLifetimes): { longest: Int32Array; nextEmpty: Int32Array } => {
  const { size, span } = all
  const longest = new Int32Array(span + 1).fill(-1)
  for (let i = 0; i < size; i++) {
    const from = getPresenceStart(all, i)
    if (from < getPresenceEnd(all, i)) longest[from] = i
  }
  let best = -1
  for (let gap = 0; gap < span; gap++) {
    const begun = longest[gap]!
    if (begun >= 0 && (best < 0 || getPresenceEnd(all, begun) > getPresenceEnd(all, best))) best = begun
    longest[gap] = best >= 0 && getPresenceEnd(all, best) > gap ? best : -1
  }
  const nextEmpty = new Int32Array(span + 1)
  nextEmpty[span] = span
  for (let gap = span - 1; gap >= 0; gap--) nextEmpty[gap] = longest[gap]! < 0 ? gap : nextEmpty[gap + 1]!
  return { longest, nextEmpty }
}
