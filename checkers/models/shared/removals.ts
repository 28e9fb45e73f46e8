/** Matches the removals of a queue with its elements in the order of their insertion; see reduce-queue.ts. */
import { internKey } from '../../core/maps.ts'
import type { Part, Primitive } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'
import type { CollectionOp } from './collection-op.ts'

/** A state of the reduced queue search: which removals have been matched with the elements inserted so far. */
export interface RemovalMatching {
  readonly id: number
  /** The first unmatched removal, in completion order. */
  readonly first: number
  /** The removals after `first` that are already matched, in ascending order. */
  readonly others: readonly number[]
  /** How many removals of unknown outcome are matched. */
  readonly taken: number
  /** How many elements were inserted after all completed removals had been matched. */
  readonly left: number
  /** When the last empty removal took effect. All further insertions must take effect after this position. */
  readonly floor: number
}

/** Matches each inserted element with the removal that returned it, for the reduced queue search (reduce-queue.ts). */
export class RemovalMatcher {
  readonly none: RemovalMatching
  /** Removals of unknown outcome, in the order of their invocations. */
  readonly takes: readonly number[]
  /** The completed removals that returned an element, in completion order. */
  private readonly removes: readonly number[]
  private readonly removalIndex: ReadonlyMap<number, number>
  /** `next[r]` lists the removals that may take effect next while r is the first unmatched removal. */
  private readonly next: readonly (readonly number[])[]
  /** `latest[n]` is the latest invocation among the first n removals. */
  private readonly latest: readonly number[]
  private readonly known = new Map<string, RemovalMatching>()
  private readonly names = new Map<Primitive, number>()

  /**
   * @param firstInsertStart when the first insertion began, if an empty removal completed after that; otherwise NEVER
   */
  constructor(
    private readonly part: Part<CollectionOp>,
    private readonly firstInsertStart: number,
  ) {
    const { ops, start, end, returns } = part
    const isTake = (f: string, op: number): boolean => f === 'take' || (f === 'remove' && end[op] === NEVER)
    this.takes = ops.flatMap(({ f }, op) => (isTake(f, op) ? [op] : []))
    this.removes = Array.from(returns).filter((op) => ops[op]!.f === 'remove')
    this.removalIndex = new Map(this.removes.map((op, removal) => [op, removal]))
    const latest = [-1]
    for (const op of this.removes) latest.push(Math.max(latest.at(-1)!, start[op]!))
    this.latest = latest
    const byStart = this.removes.toSorted((a, b) => a - b).map((op) => this.removalIndex.get(op)!)
    let next = 0
    let open: readonly number[] = []
    this.next = this.removes.map((op, removal) => {
      const from = next
      while (next < byStart.length && start[this.removes[byStart[next]!]!]! < end[op]!) next++
      const left = [...open, ...byStart.slice(from, next)].filter((other) => other >= removal)
      open = left.sort((one, other) => one - other)
      return open
    })
    this.none = this.intern({ first: 0, others: [], taken: 0, left: 0, floor: -1 })
  }

  /** Returns the `opKey` of an insertion. Insertions with equal keys have the same effect on every state. */
  kindOf(value: Primitive, end: number): string {
    const name = internKey(this.names, value)
    return this.firstInsertStart === NEVER ? `${name}` : `${name}<${end}`
  }

  has({ first, others }: RemovalMatching, op: number): boolean {
    const removal = this.removalIndex.get(op)
    return removal !== undefined && (removal < first || others.includes(removal))
  }

  /** Returns the removal that would take `value` if it were inserted next, if any. */
  nextOf(matched: RemovalMatching, value: Primitive): number | undefined {
    const match = this.findRemoval(matched, value)
    if (match !== undefined) return this.removes[match]
    const { first, taken } = matched
    const take = this.takes[taken]
    if (first === this.removes.length || take === undefined) return undefined
    return this.part.start[take]! < this.part.end[this.removes[first]!]! ? take : undefined
  }

  /**
   * Returns the state after inserting `value` with an operation that completes at `end`. Undefined if no removal can
   * match it.
   */
  withOne(matched: RemovalMatching, value: Primitive, end: number): RemovalMatching | undefined {
    const { first, others, taken, left, floor } = matched
    if (end <= floor) return undefined
    if (first === this.removes.length)
      return this.firstInsertStart === NEVER ? matched : this.intern({ ...matched, left: left + 1 })
    const match = this.findRemoval(matched, value)
    if (match === undefined)
      return this.nextOf(matched, value) === undefined ? undefined : this.intern({ ...matched, taken: taken + 1 })
    if (match !== first) {
      const all = [...others, match].sort((a, b) => a - b)
      return this.intern({ ...matched, others: all })
    }
    let passed = 0
    while (others[passed] === first + 1 + passed) passed++
    return this.intern({ ...matched, first: first + 1 + passed, others: others.slice(passed) })
  }

  /** Returns the removals of unknown outcome that must take the leftover elements for the queue to be empty. */
  takesOfLeft({ taken, left }: RemovalMatching): readonly number[] {
    return this.takes.slice(taken, taken + left)
  }

  /** Returns the state after a removal that found the queue empty. Undefined if the queue cannot have been empty. */
  withNone(matched: RemovalMatching, op: number): RemovalMatching | undefined {
    const { start, end } = this.part
    const { first, others, taken, left } = matched
    if (taken + left > this.takes.length) return undefined
    const latest = this.takes[taken + left - 1]
    const done = others.map((removal) => this.removes[removal]!)
    const all = latest === undefined ? [op, ...done] : [op, latest, ...done]
    const floor = all.reduce((until, one) => Math.max(until, start[one]!), Math.max(matched.floor, this.latest[first]!))
    if (floor >= end[op]!) return undefined
    return floor < this.firstInsertStart ? matched : this.intern({ ...matched, taken: taken + left, left: 0, floor })
  }

  private findRemoval({ first, others }: RemovalMatching, value: Primitive): number | undefined {
    return this.next[first]?.find((removal) => {
      const op = this.part.ops[this.removes[removal]!]!
      return 'value' in op && op.value === value && !others.includes(removal)
    })
  }

  private intern(state: Omit<RemovalMatching, 'id'>): RemovalMatching {
    const { first, others, taken, left, floor } = state
    const key = `${first} ${taken} ${left} ${floor} ${others.join()}`
    const known = this.known.get(key) ?? { ...state, id: this.known.size }
    this.known.set(key, known)
    return known
  }
}
