/**
 * Decides whether a stack is linearizable when no element is pushed twice.
 *
 * An element is certainly on the stack from the completion of its push to the invocation of its pop; this interval is
 * its core. Overlapping cores form a run, during which the stack is never empty, so one element must stay at the bottom
 * throughout. Its push must begin before the run and its pop must end after it. Remove that element and repeat on the
 * runs that remain. A run without such an element is a violation.
 *
 * Example: push 1, push 2, pop 1 and pop 2 run one after another, and the two cores form one run. 1 is popped too early
 * to be the bottom element and 2 is pushed too late, so the history is not linearizable.
 *
 * Cost: O(n c log n) with c concurrent pushes.
 * Source: docs/concepts/algorithms.md has the proof. Lee and Mathur (OOPSLA 2025) and Abdulla et al., "Efficient
 * Linearizability Monitoring" (PLDI 2025), use similar ideas.
 */
import { NEVER } from '../../../shared/part.ts'
import { findFalseEmpty } from './false-empty.ts'
import type { ElementLifetimes, ViolatingElements } from './lifetimes.ts'
import { RangeMinTree, SuffixMinTree } from './trees.ts'

const ABSENT = 2 ** 30

export const decideStack = (all: ElementLifetimes, poll: (bytes: number) => void): ViolatingElements | undefined =>
  findFalseEmpty(all) ?? new StackDecision(all, poll).decide()

class StackDecision {
  /**
   * Maps the rank at which a push completes to its element. It is -1 if the element is never certainly on the stack.
   */
  private readonly elementAt: Int32Array
  /**
   * Maps the rank at which a push completes to the rank at which it began. ABSENT for other ranks and for removed
   * elements.
   */
  private readonly pushStart: RangeMinTree
  /** For each gap between events, the number of elements that are certainly on the stack. */
  private readonly cover: RangeMinTree
  /** The undecided intervals during which the stack is never empty, as flat pairs of from and to. */
  private readonly runs: number[] = []

  constructor(
    private readonly all: ElementLifetimes,
    private readonly poll: (bytes: number) => void,
  ) {
    const { size, span, insertFrom, insertTo, removeFrom } = all
    this.elementAt = new Int32Array(span).fill(-1)
    const pushStart = new Int32Array(span).fill(ABSENT)
    const cover = new Int32Array(span + 1)
    for (let i = 0; i < size; i++) {
      if (insertTo[i]! >= removeFrom[i]!) continue
      this.elementAt[insertTo[i]!] = i
      pushStart[insertTo[i]!] = insertFrom[i]!
      cover[insertTo[i]!]!++
      cover[removeFrom[i]!]!--
    }
    for (let gap = 1; gap <= span; gap++) cover[gap]! += cover[gap - 1]!
    this.pushStart = new RangeMinTree(pushStart)
    this.cover = new RangeMinTree(cover)
    this.queueRuns(0, span)
  }

  decide(): ViolatingElements | undefined {
    const bytes = this.pushStart.bytes * 2 + this.elementAt.byteLength
    for (let steps = 0; this.runs.length > 0; steps++) {
      if (steps % 1024 === 0) this.poll(bytes)
      const to = this.runs.pop()!
      const from = this.runs.pop()!
      const bottom = this.findBottom(from, to)
      if (bottom === undefined) return { elements: this.listElementsWithin(from, to), empties: [] }
      const end = this.all.insertTo[bottom]!
      this.pushStart.add(end, end + 1, ABSENT)
      this.cover.add(end, this.all.removeFrom[bottom]!, -1)
      this.queueRuns(from, to)
    }
    return undefined
  }

  private queueRuns(from: number, to: number): void {
    for (let start = from; start < to;) {
      const free = this.cover.firstBelow(start, to, 1)
      const end = free < 0 ? to : free
      if (end > start) this.runs.push(start, end)
      start = end + 1
    }
  }

  /** Finds an element that can be at the bottom of the stack throughout the interval. */
  private findBottom(from: number, to: number): number | undefined {
    let rank = this.pushStart.firstBelow(from, to, from)
    for (; rank >= 0; rank = this.pushStart.firstBelow(rank + 1, to, from)) {
      const element = this.elementAt[rank]!
      if (this.all.removeTo[element]! > to) return element
    }
    return undefined
  }

  private listElementsWithin(from: number, to: number): number[] {
    const elements: number[] = []
    let rank = this.pushStart.firstBelow(from, to, ABSENT)
    for (; rank >= 0; rank = this.pushStart.firstBelow(rank + 1, to, ABSENT)) elements.push(this.elementAt[rank]!)
    return elements
  }
}

/**
 * Returns each element's deadline: it must be gone before an element below it is popped. NEVER if there is no deadline.
 */
export const findStackDeadlines = (all: ElementLifetimes): Int32Array => {
  const { size, span, insertFrom, insertTo, removeFrom, removeTo } = all
  const endsAt = new Int32Array(span).fill(-1)
  for (let i = 0; i < size; i++) if (insertTo[i] !== NEVER) endsAt[insertTo[i]!] = i
  const below = new SuffixMinTree(span + 1, NEVER)
  let rank = 0
  return Int32Array.from({ length: size }, (_, i) => {
    for (; rank < insertFrom[i]!; rank++)
      if (endsAt[rank]! >= 0) below.put(removeFrom[endsAt[rank]!]!, removeTo[endsAt[rank]!]!)
    return insertTo[i] === NEVER ? NEVER : below.from(insertTo[i]!)
  })
}
