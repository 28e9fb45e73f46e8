/**
 * Decides whether a set is linearizable, one element at a time. No operation may read the whole set. Elements that are added
 * or removed more than once are left to the search.
 *
 * Every other operation observes the element as present or absent. Let the add take effect as late, and the removal as
 * early, as the operations that saw the element allow. The element is certainly present between these two points, so an
 * operation that misses it entirely within that interval is a violation.
 *
 * Example: add 1 is still running when `contains 1` returns true, so the add has taken effect. If a later `contains 1`
 * returns false and nothing removes 1, the history is not linearizable.
 *
 * Cost: O(n).
 */
import { numberFor } from '../../../core/maps.ts'
import type { Part, Primitive } from '../../../core/model.ts'
import type { SetOp } from '../../../models/set.ts'
import { NEVER, splitByGroup } from '../../../shared/part.ts'

/** Either operations that no order can explain, or the parts that are still undecided. */
export type SetDecision<O> =
  | { readonly impossible: readonly number[] }
  | { readonly undecided: readonly Part<O>[] }

const NOBODY = -1
/** In `add`: the element is left to the search. */
const UNDECIDED = -2

export const decideElements = (part: Part<SetOp>): SetDecision<SetOp> => {
  const group = new Int32Array(part.ops.length)
  const numbers = new Map<Primitive, number>()
  part.ops.forEach((op, number) => {
    const { value } = op as Exclude<SetOp, { f: 'read' }>
    const element = numberFor(numbers, value)
    group[number] = element
  })
  const all = new SetElements(part, group, numbers.size)
  const impossible = all.seenTooEarlyOrLate() ?? all.missed()
  return impossible === undefined
    ? { undecided: all.undecided() }
    : { impossible: [...new Set(impossible)].sort((a, b) => a - b) }
}

/** Operation numbers, in columns indexed by element. */
class SetElements {
  private readonly add: Int32Array
  private readonly remove: Int32Array
  /** Among the operations that saw the element: the first to complete, and the last to begin. */
  private readonly first: Int32Array
  private readonly last: Int32Array

  constructor(
    private readonly part: Part<SetOp>,
    private readonly group: Int32Array,
    private readonly size: number,
  ) {
    const column = (): Int32Array => new Int32Array(size).fill(NOBODY)
    this.add = column()
    this.remove = column()
    this.first = column()
    this.last = column()
    part.ops.forEach((op, number) => {
      this.note(op, number, group[number]!)
    })
    for (let x = 0; x < size; x++) this.settleRemoval(x)
  }

  private note(op: SetOp, number: number, x: number): void {
    const { end } = this.part
    if (op.f === 'add') this.add[x] = this.add[x] === NOBODY ? number : UNDECIDED
    const removes = op.f === 'remove'
    if (removes && this.remove[x] !== NOBODY) this.add[x] = UNDECIDED
    if (removes) this.remove[x] = number
    if (!(op.f === 'contains' && op.answer) && !(removes && op.present)) return
    const first = this.first[x]!
    if (first === NOBODY || end[number]! < end[first]!) this.first[x] = number
    // Operations are numbered in the order of their invocations.
    if (!removes) this.last[x] = number
  }

  private settleRemoval(x: number): void {
    const { ops, start, end } = this.part
    const add = this.add[x]!
    const remove = this.remove[x]!
    if (add === UNDECIDED || remove === NOBODY) return
    const op = ops[remove] as Extract<SetOp, { f: 'remove' }>
    if (op.present || end[remove] === NEVER) return
    if (add === NOBODY || end[remove]! < start[add]!) this.remove[x] = NOBODY
    else if (start[remove]! < end[add]!) this.add[x] = UNDECIDED
  }

  /** Finds an element that was seen before its add began, or after its removal completed. */
  seenTooEarlyOrLate(): readonly number[] | undefined {
    const { start, end } = this.part
    for (let x = 0; x < this.size; x++) {
      const [add, remove, first, last] = [
        this.add[x]!,
        this.remove[x]!,
        this.first[x]!,
        this.last[x]!,
      ]
      if (add === UNDECIDED || first === NOBODY) continue
      if (add === NOBODY) return [first]
      if (end[first]! < start[add]!) return [add, first]
      if (remove !== NOBODY && last !== NOBODY && end[remove]! < start[last]!)
        return [add, remove, last]
    }
    return undefined
  }

  /** Finds an operation that missed an element that was present throughout the operation. */
  missed(): readonly number[] | undefined {
    const { ops, start, end } = this.part
    for (let number = 0; number < ops.length; number++) {
      const op = ops[number]!
      const x = this.group[number]!
      const add = this.add[x]!
      if (op.f !== 'contains' || op.answer || add < 0) continue
      const [remove, first, last] = [this.remove[x]!, this.first[x]!, this.last[x]!]
      // The add may not have happened.
      if (end[add] === NEVER && first === NOBODY) continue
      const seen = first !== NOBODY && end[first]! < end[add]! ? first : add
      if (start[number]! < end[seen]!) continue
      if (remove === NOBODY) return [add, seen, number]
      const still = [remove, last, add].reduce((latest, one) =>
        one !== NOBODY && start[one]! > start[latest]! ? one : latest,
      )
      if (end[number]! < start[still]!) return [add, seen, number, remove, still]
    }
    return undefined
  }

  undecided(): readonly Part<SetOp>[] {
    const { part, group, add } = this
    if (!add.includes(UNDECIDED)) return []
    const left = group.map((x) => (add[x] === UNDECIDED ? x : NOBODY))
    return splitByGroup(part, left, NOBODY)
  }
}
