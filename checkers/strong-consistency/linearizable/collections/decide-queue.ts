/**
 * Decides whether a FIFO queue is linearizable when no element is enqueued twice.
 *
 * Such a queue can go wrong in only four ways. lifetimes.ts finds elements that were dequeued twice or before they were
 * enqueued, and false-empty.ts finds dequeues that wrongly found the queue empty. This file finds overtaking (VOrd): a
 * was certainly enqueued before b, but b was certainly dequeued before a. It sweeps the elements in enqueue order and
 * compares each with the earlier element whose dequeue begins last.
 *
 * Example: enqueue 1, enqueue 2 and a dequeue of 2 run one after another. 2 overtakes 1.
 *
 * Cost: O(n).
 * Source: Henzinger, Sezgin and Vafeiadis, "Aspect-Oriented Linearizability Proofs" (CONCUR 2013);
 * docs/concepts/algorithms.md.
 */
import { binarySearch } from '../../../shared/sorting.ts'
import { findFalseEmpty } from './false-empty.ts'
import { type ElementLifetimes, getPresenceEnd, getPresenceStart, type ViolatingElements } from './lifetimes.ts'

export const decideQueue = (all: ElementLifetimes): ViolatingElements | undefined =>
  findOvertaken(all) ?? findFalseEmpty(all)

const findOvertaken = (all: ElementLifetimes): ViolatingElements | undefined => {
  const { size, span, insertFrom, removeTo } = all
  const insertedAt = new Int32Array(span).fill(-1)
  for (let i = 0; i < size; i++) insertedAt[getPresenceStart(all, i)] = i
  // Among the elements certainly inserted before b, `last` is the element whose removal begins last.
  let last = -1
  for (let b = 0, rank = 0; b < size; b++) {
    for (; rank < insertFrom[b]!; rank++) {
      const a = insertedAt[rank]!
      if (a >= 0 && (last < 0 || getPresenceEnd(all, a) > getPresenceEnd(all, last))) last = a
    }
    if (last >= 0 && removeTo[b]! < getPresenceEnd(all, last)) return { elements: [last, b], empties: [] }
  }
  return undefined
}

/**
 * Returns each element's deadline: it must be gone before a later element is dequeued. NEVER if there is no deadline.
 */
export const findQueueDeadlines = ({ size, insertFrom, insertTo, removeTo }: ElementLifetimes): Int32Array => {
  const after = (rank: number): number => binarySearch(0, size, (element) => insertFrom[element]! > rank)
  const earliest = new Int32Array(size + 1).fill(2 ** 31 - 1)
  for (let i = size - 1; i >= 0; i--) earliest[i] = Math.min(earliest[i + 1]!, removeTo[i]!)
  return Int32Array.from({ length: size }, (_, i) => earliest[after(insertTo[i]!)]!)
}
