/**
 * Finds removals that reported an empty collection although it was never empty while they ran (VWit in Henzinger, Sezgin and
 * Vafeiadis, CONCUR 2013). In a queue or stack, such a removal is legal if its interval contains a gap in which no element
 * is certainly present. Several elements may cover the interval between them: 1 is present when the removal begins, and 2 is
 * inserted before 1 is removed.
 */
import { certainFrom, certainTo, type Lifetimes, type Suspects } from './lifetimes.ts'

/** Returns the first such removal and the elements that cover its interval. O(n). */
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

/**
 * For each gap, `longest` is the certainly present element that stays longest (or -1), and `held` is the first gap from
 * there on in which no element is certainly present.
 */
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
