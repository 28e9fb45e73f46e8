/**
 * Decides whether a set is linearizable, one element at a time. No operation may read the whole set. Elements that are
 * added or removed more than once are left to the search.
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
import { internKey } from '../../../core/maps.ts'
import type { Part, Primitive } from '../../../core/model.ts'
import type { SetOp } from '../../../models/set.ts'
import { NEVER, splitByGroup } from '../../../shared/part.ts'

/** Either the operations of a violation, or the groups of operations that still need the search. */
export type SetDecision<O> = { readonly impossible: readonly number[] } | { readonly undecided: readonly Part<O>[] }

const NO_OPERATION = -1
/** Marks an element in the `add` column as left to the general search. */
const UNDECIDED = -2

export const decideSetByElement = (part: Part<SetOp>): SetDecision<SetOp> => {
  const group = new Int32Array(part.ops.length)
  const numbers = new Map<Primitive, number>()
  part.ops.forEach((op, number) => {
    const { value } = op as Exclude<SetOp, { f: 'read' }>
    const element = internKey(numbers, value)
    group[number] = element
  })
  const all = new SetElements(part, group, numbers.size)
  const impossible = all.findSeenTooEarlyOrLate() ?? all.findMissed()
  return impossible === undefined
    ? { undecided: all.undecided() }
    : { impossible: [...new Set(impossible)].sort((a, b) => a - b) }
}

/** The add, the remove and the observations of each set element, as operation numbers. */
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
    const column = (): Int32Array => new Int32Array(size).fill(NO_OPERATION)
    this.add = column()
    this.remove = column()
    this.first = column()
    this.last = column()
    part.ops.forEach((op, number) => {
      this.recordOperation(op, number, group[number]!)
    })
    for (let member = 0; member < size; member++) this.settleRemoval(member)
  }

  private recordOperation(op: SetOp, number: number, member: number): void {
    const { end } = this.part
    if (op.f === 'add') this.add[member] = this.add[member] === NO_OPERATION ? number : UNDECIDED
    const removes = op.f === 'remove'
    if (removes && this.remove[member] !== NO_OPERATION) this.add[member] = UNDECIDED
    if (removes) this.remove[member] = number
    if (!(op.f === 'contains' && op.answer) && !(removes && op.present)) return
    const first = this.first[member]!
    if (first === NO_OPERATION || end[number]! < end[first]!) this.first[member] = number
    // Operations are numbered in the order of their invocations.
    if (!removes) this.last[member] = number
  }

  private settleRemoval(member: number): void {
    const { ops, start, end } = this.part
    const add = this.add[member]!
    const remove = this.remove[member]!
    if (add === UNDECIDED || remove === NO_OPERATION) return
    const op = ops[remove] as Extract<SetOp, { f: 'remove' }>
    if (op.present || end[remove] === NEVER) return
    if (add === NO_OPERATION || end[remove]! < start[add]!) this.remove[member] = NO_OPERATION
    else if (start[remove]! < end[add]!) this.add[member] = UNDECIDED
  }

  /** Finds an element that was seen before its add began, or after its removal completed. */
  findSeenTooEarlyOrLate(): readonly number[] | undefined {
    const { start, end } = this.part
    for (let member = 0; member < this.size; member++) {
      const [add, remove, first, last] = [
        this.add[member]!,
        this.remove[member]!,
        this.first[member]!,
        this.last[member]!,
      ]
      if (add === UNDECIDED || first === NO_OPERATION) continue
      if (add === NO_OPERATION) return [first]
      if (end[first]! < start[add]!) return [add, first]
      if (remove !== NO_OPERATION && last !== NO_OPERATION && end[remove]! < start[last]!) return [add, remove, last]
    }
    return undefined
  }

  /** Finds an operation that missed an element that was present throughout the operation. */
  findMissed(): readonly number[] | undefined {
    const { ops, start, end } = this.part
    for (let number = 0; number < ops.length; number++) {
      const op = ops[number]!
      const member = this.group[number]!
      const add = this.add[member]!
      if (op.f !== 'contains' || op.answer || add < 0) continue
      const [remove, first, last] = [this.remove[member]!, this.first[member]!, this.last[member]!]
      // An indeterminate add that nobody observed may never have taken effect.
      if (end[add] === NEVER && first === NO_OPERATION) continue
      const seen = first !== NO_OPERATION && end[first]! < end[add]! ? first : add
      if (start[number]! < end[seen]!) continue
      if (remove === NO_OPERATION) return [add, seen, number]
      const lastPresent = [remove, last, add].reduce((latest, one) =>
        one !== NO_OPERATION && start[one]! > start[latest]! ? one : latest,
      )
      if (end[number]! < start[lastPresent]!) return [add, seen, number, remove, lastPresent]
    }
    return undefined
  }

  undecided(): readonly Part<SetOp>[] {
    const { part, group, add } = this
    if (!add.includes(UNDECIDED)) return []
    const left = group.map((member) => (add[member] === UNDECIDED ? member : NO_OPERATION))
    return splitByGroup(part, left, NO_OPERATION)
  }
}
