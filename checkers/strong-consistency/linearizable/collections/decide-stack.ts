/**
 * Decides a stack onto which every element is pushed once, in O(n c log n) with c concurrent pushes. Similar ideas
 * are in Lee and Mathur (OOPSLA 2025) and Abdulla et al., "Efficient Linearizability Monitoring" (PLDI 2025).
 *
 * An element is certainly on the stack from the end of its push to the beginning of its pop. In each run of gaps
 * that are covered so, one element must be able to contain all others; it is removed, and the rest is decided
 * without it. docs/algorithms.md has the proof.
 */
import { NEVER } from '../../../shared/part.ts'
import { findFalseEmpty } from './false-empty.ts'
import type { Lifetimes, Suspects } from './lifetimes.ts'
import { LeastAfter, LeastOfRange } from './trees.ts'

const NOTHING = 2 ** 30

export const decideStack = (all: Lifetimes, poll: (bytes: number) => void): Suspects | undefined =>
  findFalseEmpty(all) ?? new StackDecision(all, poll).decide()

class StackDecision {
  /** By rank of the end of a push: the element, if it has a core. */
  private readonly at: Int32Array
  /** By the same rank: when the push began; NOTHING elsewhere and for removed elements. */
  private readonly begun: LeastOfRange
  /** By gap: how many cores cover it. */
  private readonly cover: LeastOfRange
  /** Runs of covered gaps that are still to be decided, as pairs from, to. */
  private readonly runs: number[] = []

  constructor(
    private readonly all: Lifetimes,
    private readonly poll: (bytes: number) => void,
  ) {
    const { size, span, insertFrom, insertTo, removeFrom } = all
    this.at = new Int32Array(span).fill(-1)
    const begun = new Int32Array(span).fill(NOTHING)
    const cover = new Int32Array(span + 1)
    for (let i = 0; i < size; i++) {
      if (insertTo[i]! >= removeFrom[i]!) continue
      this.at[insertTo[i]!] = i
      begun[insertTo[i]!] = insertFrom[i]!
      cover[insertTo[i]!]!++
      cover[removeFrom[i]!]!--
    }
    for (let gap = 1; gap <= span; gap++) cover[gap]! += cover[gap - 1]!
    this.begun = new LeastOfRange(begun)
    this.cover = new LeastOfRange(cover)
    this.split(0, span)
  }

  decide(): Suspects | undefined {
    const bytes = this.begun.bytes * 2 + this.at.byteLength
    for (let steps = 0; this.runs.length > 0; steps++) {
      if (steps % 1024 === 0) this.poll(bytes)
      const to = this.runs.pop()!
      const from = this.runs.pop()!
      const outermost = this.outermost(from, to)
      if (outermost === undefined) return { elements: this.within(from, to), empties: [] }
      const end = this.all.insertTo[outermost]!
      this.begun.add(end, end + 1, NOTHING)
      this.cover.add(end, this.all.removeFrom[outermost]!, -1)
      this.split(from, to)
    }
    return undefined
  }

  private split(from: number, to: number): void {
    for (let start = from; start < to; ) {
      const free = this.cover.firstBelow(start, to, 1)
      const end = free < 0 ? to : free
      if (end > start) this.runs.push(start, end)
      start = end + 1
    }
  }

  /** An element whose lifetime can contain all others of a run. */
  private outermost(from: number, to: number): number | undefined {
    let rank = this.begun.firstBelow(from, to, from)
    for (; rank >= 0; rank = this.begun.firstBelow(rank + 1, to, from)) {
      const element = this.at[rank]!
      if (this.all.removeTo[element]! > to) return element
    }
    return undefined
  }

  private within(from: number, to: number): number[] {
    const elements: number[] = []
    let rank = this.begun.firstBelow(from, to, NOTHING)
    for (; rank >= 0; rank = this.begun.firstBelow(rank + 1, to, NOTHING))
      elements.push(this.at[rank]!)
    return elements
  }
}

/** By when each element must have been popped, because one below it was; NEVER if nothing shows it. */
export const findStackDeadlines = (all: Lifetimes): Int32Array => {
  const { size, span, insertFrom, insertTo, removeFrom, removeTo } = all
  const endsAt = new Int32Array(span).fill(-1)
  for (let i = 0; i < size; i++) if (insertTo[i] !== NEVER) endsAt[insertTo[i]!] = i
  const below = new LeastAfter(span + 1, NEVER)
  let rank = 0
  return Int32Array.from({ length: size }, (_, i) => {
    for (; rank < insertFrom[i]!; rank++)
      if (endsAt[rank]! >= 0) below.put(removeFrom[endsAt[rank]!]!, removeTo[endsAt[rank]!]!)
    return insertTo[i] === NEVER ? NEVER : below.from(insertTo[i]!)
  })
}
