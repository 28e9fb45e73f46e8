/**
 * Decides whether a priority queue is linearizable when no number is inserted twice.
 *
 * A number can be extracted only while no smaller number is in the queue. So go through the numbers from smallest to
 * largest, and extract each in the earliest gap (see lifetimes.ts) that no smaller number covers. The number then
 * covers the gaps from the completion of its insert to that extraction. An extraction that finds no uncovered gap
 * within its interval is a violation. That includes extractions that found the queue empty.
 *
 * Example: insert 1, insert 2, extract 2 and extract 1 run one after another. 1 covers the whole extraction of 2, so
 * the history is not linearizable.
 *
 * Cost: O(n log n).
 * Source: Lee and Mathur, "Efficient Decrease-and-Conquer Linearizability Monitoring" (OOPSLA 2025), but working from
 * the smallest number up. docs/concepts/algorithms.md has the proof.
 */
import { NEVER } from '../../../shared/part.ts'
import type { ElementLifetimes, ViolatingElements } from './lifetimes.ts'
import { FreeIndexFinder, SuffixMinTree } from './trees.ts'

export const decidePriorityQueue = (
  all: ElementLifetimes,
  poll: (bytes: number) => void,
): ViolatingElements | undefined => {
  const { span, insertTo, removeTo, empties, emptyFrom, emptyTo } = all
  const free = new FreeIndexFinder(span + 1)
  const coverer = new Int32Array(span + 1).fill(-1)
  const extractionGaps = new Int32Array(all.size)
  const ascending = sortElements(all)
  for (let n = 0; n < ascending.length; n++) {
    if (n % 16_384 === 0) poll(span * 12)
    const i = ascending[n]!
    const extractionGap = free.from(earliestExtraction(all, i))
    extractionGaps[i] = Math.min(extractionGap, span)
    if (extractionGap >= removeTo[i]!) {
      extractionGaps[i] = removeTo[i]!
      return {
        elements: [i, ...findCoverers(all, coverer, extractionGaps, earliestExtraction(all, i), extractionGaps[i]!)],
        empties: [],
      }
    }
    if (insertTo[i]! >= extractionGap) continue
    for (let gap = free.from(insertTo[i]!); gap < extractionGap; gap = free.from(gap)) {
      free.take(gap)
      coverer[gap] = i
    }
  }
  for (let d = 0; d < empties.length; d++) {
    if (free.from(emptyFrom[d]!) < emptyTo[d]!) continue
    const elements = findCoverers(all, coverer, extractionGaps, emptyFrom[d]!, emptyTo[d]!)
    return { elements, empties: [d] }
  }
  return undefined
}

const sortElements = ({ size, element }: ElementLifetimes): Int32Array => {
  const keys = Float64Array.from(element as readonly number[])
  return Int32Array.from({ length: size }, (_, i) => i).sort((a, b) => keys[a]! - keys[b]!)
}

const earliestExtraction = ({ insertFrom, removeFrom }: ElementLifetimes, i: number): number =>
  Math.max(insertFrom[i]!, removeFrom[i]!)

/**
 * Returns the numbers that occupy the queue during gaps from … to-1. Also adds, transitively, the smaller numbers that
 * delayed their extraction.
 */
const findCoverers = (
  all: ElementLifetimes,
  coverer: Int32Array,
  extractionGaps: Int32Array,
  from: number,
  to: number,
): number[] => {
  const found = new Set<number>()
  const unseen = new FreeIndexFinder(all.span + 1)
  const collect = (first: number, end: number): void => {
    for (let gap = unseen.from(first); gap < end; gap = unseen.from(gap)) {
      unseen.take(gap)
      if (coverer[gap]! >= 0) found.add(coverer[gap]!)
    }
  }
  collect(from, to)
  for (const i of found) collect(earliestExtraction(all, i), extractionGaps[i]!)
  return [...found]
}

/**
 * Returns each number's deadline: it must be gone before a larger number is extracted. NEVER if there is no deadline.
 */
export const findPriorityQueueDeadlines = (all: ElementLifetimes): Int32Array => {
  const larger = new SuffixMinTree(all.span + 1, NEVER)
  const deadlines = new Int32Array(all.size).fill(NEVER)
  for (const i of sortElements(all).reverse()) {
    if (all.insertTo[i] !== NEVER) deadlines[i] = larger.from(all.insertTo[i]!)
    larger.put(all.removeFrom[i]!, all.removeTo[i]!)
  }
  return deadlines
}
