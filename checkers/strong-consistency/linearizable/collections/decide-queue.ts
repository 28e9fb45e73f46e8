/**
 * Decides a queue into which every element is inserted once, in O(n). Besides the violations that lifetimes.ts and
 * false-empty.ts find there is only one: two elements were certainly inserted in one order and removed in the
 * other (VOrd of Henzinger, Sezgin and Vafeiadis, "Aspect-Oriented Linearizability Proofs", CONCUR 2013;
 * docs/algorithms.md).
 */
import { binarySearch } from '../../../shared/sorting.ts'
import { findFalseEmpty } from './false-empty.ts'
import { certainFrom, certainTo, type Lifetimes, type Suspects } from './lifetimes.ts'

export const decideQueue = (all: Lifetimes): Suspects | undefined =>
  findOvertaken(all) ?? findFalseEmpty(all)

const findOvertaken = (all: Lifetimes): Suspects | undefined => {
  const { size, span, insertFrom, removeTo } = all
  const goneIn = new Int32Array(span).fill(-1)
  for (let i = 0; i < size; i++) goneIn[certainFrom(all, i)] = i
  // Of the elements inserted before b: the one whose removal begins last.
  let last = -1
  for (let b = 0, rank = 0; b < size; b++) {
    for (; rank < insertFrom[b]!; rank++) {
      const a = goneIn[rank]!
      if (a >= 0 && (last < 0 || certainTo(all, a) > certainTo(all, last))) last = a
    }
    if (last >= 0 && removeTo[b]! < certainTo(all, last))
      return { elements: [last, b], empties: [] }
  }
  return undefined
}

/** By when each element must have been removed, because a later one was; NEVER if nothing shows it. */
export const findQueueDeadlines = ({
  size,
  insertFrom,
  insertTo,
  removeTo,
}: Lifetimes): Int32Array => {
  const after = (rank: number): number =>
    binarySearch(0, size, (element) => insertFrom[element]! > rank)
  const earliest = new Int32Array(size + 1).fill(2 ** 31 - 1)
  for (let i = size - 1; i >= 0; i--) earliest[i] = Math.min(earliest[i + 1]!, removeTo[i]!)
  return Int32Array.from({ length: size }, (_, i) => earliest[after(insertTo[i]!)]!)
}
