/**
 * Decides a priority queue into which every number is inserted once, in O(n log n). After Lee and Mathur,
 * "Efficient Decrease-and-Conquer Linearizability Monitoring" (OOPSLA 2025), but from the smallest number up. Each
 * number is extracted in the first free gap and covers the gaps until then for larger numbers (docs/algorithms.md
 * has the proof).
 */
import { NEVER } from '../../../shared/part.ts'
import type { Lifetimes, Suspects } from './lifetimes.ts'
import { LeastAfter, NextFree } from './trees.ts'

export const decidePriorityQueue = (
  all: Lifetimes,
  poll: (bytes: number) => void,
): Suspects | undefined => {
  const { span, insertTo, removeTo, empties, emptyFrom, emptyTo } = all
  const free = new NextFree(span + 1)
  const coverer = new Int32Array(span + 1).fill(-1)
  const outs = new Int32Array(all.size)
  const ascending = sortElements(all)
  for (let n = 0; n < ascending.length; n++) {
    if (n % 16_384 === 0) poll(span * 12)
    const i = ascending[n]!
    const out = free.from(earliest(all, i))
    outs[i] = Math.min(out, span)
    if (out >= removeTo[i]!) {
      outs[i] = removeTo[i]!
      return {
        elements: [i, ...findCoverers(all, coverer, outs, earliest(all, i), outs[i]!)],
        empties: [],
      }
    }
    if (insertTo[i]! >= out) continue
    for (let gap = free.from(insertTo[i]!); gap < out; gap = free.from(gap)) {
      free.take(gap)
      coverer[gap] = i
    }
  }
  for (let d = 0; d < empties.length; d++) {
    if (free.from(emptyFrom[d]!) < emptyTo[d]!) continue
    const elements = findCoverers(all, coverer, outs, emptyFrom[d]!, emptyTo[d]!)
    return { elements, empties: [d] }
  }
  return undefined
}

const sortElements = ({ size, element }: Lifetimes): Int32Array => {
  const keys = Float64Array.from(element as readonly number[])
  return Int32Array.from({ length: size }, (_, i) => i).sort((a, b) => keys[a]! - keys[b]!)
}

const earliest = ({ insertFrom, removeFrom }: Lifetimes, i: number): number =>
  Math.max(insertFrom[i]!, removeFrom[i]!)

/** The numbers that cover the gaps from … to-1, those that kept these in the queue, and so on. */
const findCoverers = (
  all: Lifetimes,
  coverer: Int32Array,
  outs: Int32Array,
  from: number,
  to: number,
): number[] => {
  const found = new Set<number>()
  const unseen = new NextFree(all.span + 1)
  const look = (first: number, end: number): void => {
    for (let gap = unseen.from(first); gap < end; gap = unseen.from(gap)) {
      unseen.take(gap)
      if (coverer[gap]! >= 0) found.add(coverer[gap]!)
    }
  }
  look(from, to)
  for (const i of found) look(earliest(all, i), outs[i]!)
  return [...found]
}

/** By when each number must have been extracted, because a larger one was; NEVER if nothing shows it. */
export const findPriorityQueueDeadlines = (all: Lifetimes): Int32Array => {
  const larger = new LeastAfter(all.span + 1, NEVER)
  const deadlines = new Int32Array(all.size).fill(NEVER)
  for (const i of sortElements(all).reverse()) {
    if (all.insertTo[i] !== NEVER) deadlines[i] = larger.from(all.insertTo[i]!)
    larger.put(all.removeFrom[i]!, all.removeTo[i]!)
  }
  return deadlines
}
