/**
 * Indexes register operations by the value that they observe or install, for two pruning rules of search.ts. The index
 * costs more than most searches, so it is built only once a search has run for a while.
 *
 * R7 If no remaining operation observes a blind write's value, that write is linearized just before another blind
 * write,
 *    which hides it. The rule is off if a failed compare-and-set only shows that a value was absent.
 * R8 Never overwrite a value that a remaining operation must observe, unless another operation can install it again.
 */
import { internKey } from '../../core/maps.ts'
import type { Model, Primitive } from '../../core/model.ts'
import type { OperationClasses } from '../../shared/part.ts'
import { type Buckets, binarySearch, bucketSort } from '../../shared/sorting.ts'
import type { InternedModel } from './machine.ts'
import type { SearchPlan } from './search-plan.ts'

const NO_VALUE = -1

export class RegisterValues {
  /** For each operation class, the number of the value that it observes and of the value that it installs. */
  readonly observed: Int32Array
  readonly installed: Int32Array
  /** The completed operations that observe each value, and those that install it. */
  readonly observers: OperationsByRegisterValue
  readonly producers: OperationsByRegisterValue
  /** The indeterminate operations that observe each value, and those that install it. They are numbered from 0. */
  readonly optionalObservers: OperationsByRegisterValue
  readonly optionalProducers: OperationsByRegisterValue
  readonly bytes: number
  /** Whether the search may hide unobserved writes behind other writes (rule R7). */
  readonly canHideWrites: boolean
  private readonly ofStates: number[] = []
  private readonly numbers = new Map<Primitive, number>()

  constructor(plan: SearchPlan, classes: OperationClasses<unknown>, model: Model<unknown, unknown>) {
    const number = (of: { readonly value: Primitive } | undefined): number =>
      of === undefined ? NO_VALUE : internKey(this.numbers, of.value)
    this.observed = Int32Array.from(classes.ops, (op) => number(model.observed?.(op)))
    this.installed = Int32Array.from(classes.ops, (op, cls) =>
      classes.pure[cls] === 1 ? NO_VALUE : number(model.installed?.(op)),
    )
    const count = this.numbers.size
    const { cls, required } = plan
    const done = cls.subarray(0, required)
    const optional = cls.subarray(required)
    this.observers = new OperationsByRegisterValue(done, this.observed, count)
    this.producers = new OperationsByRegisterValue(done, this.installed, count)
    this.optionalObservers = new OperationsByRegisterValue(optional, this.observed, count)
    this.optionalProducers = new OperationsByRegisterValue(optional, this.installed, count)
    this.bytes = cls.length * 8 + count * 16 + classes.ops.length * 8
    this.canHideWrites = done.every((one) => this.observed[one] !== NO_VALUE || classes.pure[one] === 0)
  }

  /**
   * Returns the number of the value that the register holds in `state`, or NO_VALUE if no operation observes or
   * installs it.
   */
  of(machine: InternedModel<unknown, unknown>, state: number): number {
    const known = this.ofStates[state]
    if (known !== undefined) return known
    const value = this.numbers.get(machine.key(state)) ?? NO_VALUE
    this.ofStates[state] = value
    return value
  }
}

/** Lists, for each register value, the ranks of the operations that observe or install it. */
export class OperationsByRegisterValue {
  private readonly ranks: Buckets

  constructor(cls: Int32Array, of: Int32Array, values: number) {
    const bucketOf = cls.map((one) => of[one]!)
    this.ranks = bucketSort(bucketOf, values)
  }

  last(value: number): number {
    const { offset, items } = this.ranks
    const end = offset[value + 1]!
    return end > offset[value]! ? items[end - 1]! : -1
  }

  /** Whether any operation for `value` with a rank of at least `from` satisfies `passes`. */
  some(value: number, from: number, passes: (rank: number) => boolean): boolean {
    const { offset, items } = this.ranks
    const end = offset[value + 1]!
    let at = binarySearch(offset[value]!, end, (one) => items[one]! >= from)
    for (; at < end; at++) if (passes(items[at]!)) return true
    return false
  }
}
