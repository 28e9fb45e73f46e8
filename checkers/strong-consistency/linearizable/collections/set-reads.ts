/**
 * Decides whether a grow-only set with whole-set reads is linearizable when no element is added twice.
 *
 * The set only grows, so of any two reads one must be a subset of the other. That sorts all operations into layers: the
 * adds of the elements in the smallest read, the reads that returned exactly those, the adds of the new elements in the
 * next larger read, and so on. The history is linearizable if and only if no operation completes before an operation of
 * an earlier layer is invoked.
 *
 * Example: reads of {1} and {1, 2} give the layers add 1, read {1}, add 2, read {1, 2}. If add 2 completed before the
 * read of {1} began, the history is not linearizable.
 *
 * Cost: O(n log n + the total size of the reads).
 */
import type { Part, Primitive } from '../../../core/model.ts'
import type { SetOp } from '../../../models/set.ts'
import { NEVER } from '../../../shared/part.ts'
import type { SetDecision } from './set-elements.ts'

type Read = Extract<SetOp, { f: 'read' }>

export const decideGrowOnlySet = (part: Part<SetOp>): SetDecision<SetOp> => {
  const adds = new Map<Primitive, number>()
  const reads: number[] = []
  for (let number = 0; number < part.ops.length; number++) {
    const op = part.ops[number]!
    if (op.f === 'read') reads.push(number)
    else if (op.f === 'add' && !adds.has(op.value)) adds.set(op.value, number)
    else return { undecided: [part] }
  }
  const layers = new ReadLayers(part, adds, reads)
  const impossible = layers.build() ?? layers.findRealTimeViolation()
  if (impossible === undefined) return { undecided: [] }
  return { impossible: layers.withAdds(impossible) }
}

class ReadLayers {
  private readonly layers: number[][] = []
  private readonly layerOf = new Map<Primitive, number>()
  private readonly readOf: number[] = []

  constructor(
    private readonly part: Part<SetOp>,
    private readonly adds: ReadonlyMap<Primitive, number>,
    private readonly reads: readonly number[],
  ) {}

  /**
   * Sorts the operations into layers by the size of the reads. Returns reads that contradict each other, if there are
   * any.
   */
  build(): readonly number[] | undefined {
    const bySize = this.reads.toSorted((a, b) => this.seen(a).size - this.seen(b).size)
    for (const read of bySize) {
      const wrong = this.addRead(read)
      if (wrong !== undefined) return wrong
    }
    const unread = [...this.adds]
      .filter(([value, add]) => !this.layerOf.has(value) && this.part.end[add] !== NEVER)
      .map(([, add]) => add)
    this.layers.push(unread)
    return undefined
  }

  private addRead(read: number): readonly number[] | undefined {
    const seen = this.seen(read)
    const before = this.readOf.at(-1)
    const size = before === undefined ? -1 : this.seen(before).size
    let known = 0
    for (const value of seen) {
      if (!this.adds.has(value)) return [read]
      if (this.layerOf.has(value)) known++
    }
    if (before !== undefined && known < size) return [before, read]
    if (seen.size > size) {
      for (const value of seen) if (!this.layerOf.has(value)) this.layerOf.set(value, this.readOf.length)
      const fresh = [...seen].filter((value) => this.layerOf.get(value) === this.readOf.length)
      this.layers.push(fresh.map((value) => this.adds.get(value)!))
      this.layers.push([])
      this.readOf.push(read)
    }
    this.layers.at(-1)!.push(read)
    return undefined
  }

  /** Finds an operation that completed before an operation of an earlier layer was invoked. */
  findRealTimeViolation(): readonly number[] | undefined {
    const { start, end, ops } = this.part
    let latest = -1
    for (const [at, layer] of this.layers.entries()) {
      for (const later of layer) {
        if (latest < 0 || end[later]! > start[latest]!) continue
        // Two adds are ordered only by a read in a layer between them, so the proof needs that read.
        const adds = ops[latest]!.f === 'add' && ops[later]!.f === 'add'
        return adds ? [latest, later, this.readOf[(at - 1) >> 1]!] : [latest, later]
      }
      for (const one of layer) if (latest < 0 || start[one]! > start[latest]!) latest = one
    }
    return undefined
  }

  /** Returns the operations plus the adds of all elements that they read, in ascending order. */
  withAdds(numbers: readonly number[]): readonly number[] {
    if (numbers.length === 1) return numbers
    const all = new Set(numbers)
    for (const number of numbers) {
      if (this.part.ops[number]!.f !== 'read') continue
      for (const value of this.seen(number)) {
        const add = this.adds.get(value)
        if (add !== undefined) all.add(add)
      }
    }
    return [...all].sort((a, b) => a - b)
  }

  private seen(read: number): ReadonlySet<Primitive> {
    return (this.part.ops[read] as Read).elements
  }
}
