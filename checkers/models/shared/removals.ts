/** Matches the removals of a queue with its elements in the order of their insertion; see reduce-queue.ts. */
import { numberFor } from '../../core/maps.ts'
import type { Part, Primitive } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'
import type { CollectionOp } from './collection-op.ts'

export interface RemovalMatching {
  readonly id: number
  /** The first unmatched removal, in completion order. */
  readonly first: number
  /** Later removals that are already matched, ascending. */
  readonly others: readonly number[]
  /** How many removals of unknown outcome are matched. */
  readonly taken: number
  /** How many elements were inserted after all completed removals had been matched. */
  readonly left: number
  /** When the last removal that found nothing took effect; insertions from now on come later. */
  readonly floor: number
}

export class Removals {
  readonly none: RemovalMatching
  /** Removals of unknown outcome, in the order of their invocations. */
  readonly takes: readonly number[]
  /** The completed removals that returned an element, in completion order. */
  private readonly removes: readonly number[]
  private readonly place: ReadonlyMap<number, number>
  /** By removal: the removals that may come next while it is the first unmatched removal. */
  private readonly next: readonly (readonly number[])[]
  /** `latest[n]` is the latest invocation among the first n removals. */
  private readonly latest: readonly number[]
  private readonly known = new Map<string, RemovalMatching>()
  private readonly names = new Map<Primitive, number>()

  /** @param begun when the first insertion began, if an empty removal completed after that; otherwise NEVER */
  constructor(
    private readonly part: Part<CollectionOp>,
    private readonly begun: number,
  ) {
    const { ops, start, end, returns } = part
    const isTake = (f: string, op: number): boolean =>
      f === 'take' || (f === 'remove' && end[op] === NEVER)
    this.takes = ops.flatMap(({ f }, op) => (isTake(f, op) ? [op] : []))
    this.removes = Array.from(returns).filter((op) => ops[op]!.f === 'remove')
    this.place = new Map(this.removes.map((op, removal) => [op, removal]))
    const latest = [-1]
    for (const op of this.removes) latest.push(Math.max(latest.at(-1)!, start[op]!))
    this.latest = latest
    const byStart = this.removes.toSorted((a, b) => a - b).map((op) => this.place.get(op)!)
    let next = 0
    let open: readonly number[] = []
    this.next = this.removes.map((op, removal) => {
      const from = next
      while (next < byStart.length && start[this.removes[byStart[next]!]!]! < end[op]!) next++
      const left = [...open, ...byStart.slice(from, next)].filter((other) => other >= removal)
      open = left.sort((one, other) => one - other)
      return open
    })
    this.none = this.matched({ first: 0, others: [], taken: 0, left: 0, floor: -1 })
  }

  /** Returns a class key: insertions with equal keys have the same effect on every state. */
  kindOf(value: Primitive, end: number): string {
    const name = numberFor(this.names, value)
    return this.begun === NEVER ? `${name}` : `${name}<${end}`
  }

  has({ first, others }: RemovalMatching, op: number): boolean {
    const removal = this.place.get(op)
    return removal !== undefined && (removal < first || others.includes(removal))
  }

  /** Returns the removal that would take `value` if it were inserted next, if any. */
  nextOf(matched: RemovalMatching, value: Primitive): number | undefined {
    const own = this.own(matched, value)
    if (own !== undefined) return this.removes[own]
    const { first, taken } = matched
    const take = this.takes[taken]
    if (first === this.removes.length || take === undefined) return undefined
    return this.part.start[take]! < this.part.end[this.removes[first]!]! ? take : undefined
  }

  /** The state after an insertion that completes at `end`; undefined if no order of the removals allows it. */
  withOne(matched: RemovalMatching, value: Primitive, end: number): RemovalMatching | undefined {
    const { first, others, taken, left, floor } = matched
    if (end <= floor) return undefined
    if (first === this.removes.length)
      return this.begun === NEVER ? matched : this.matched({ ...matched, left: left + 1 })
    const own = this.own(matched, value)
    if (own === undefined)
      return this.nextOf(matched, value) === undefined
        ? undefined
        : this.matched({ ...matched, taken: taken + 1 })
    if (own !== first) {
      const all = [...others, own].sort((a, b) => a - b)
      return this.matched({ ...matched, others: all })
    }
    let passed = 0
    while (others[passed] === first + 1 + passed) passed++
    return this.matched({ ...matched, first: first + 1 + passed, others: others.slice(passed) })
  }

  /** Returns the removals of unknown outcome that must take the leftover elements for the queue to be empty. */
  takesOfLeft({ taken, left }: RemovalMatching): readonly number[] {
    return this.takes.slice(taken, taken + left)
  }

  /** The state after a removal that found nothing. */
  withNone(matched: RemovalMatching, op: number): RemovalMatching | undefined {
    const { start, end } = this.part
    const { first, others, taken, left } = matched
    if (taken + left > this.takes.length) return undefined
    const latest = this.takes[taken + left - 1]
    const done = others.map((removal) => this.removes[removal]!)
    const all = latest === undefined ? [op, ...done] : [op, latest, ...done]
    const floor = all.reduce(
      (until, one) => Math.max(until, start[one]!),
      Math.max(matched.floor, this.latest[first]!),
    )
    if (floor >= end[op]!) return undefined
    return floor < this.begun
      ? matched
      : this.matched({ ...matched, taken: taken + left, left: 0, floor })
  }

  private own({ first, others }: RemovalMatching, value: Primitive): number | undefined {
    return this.next[first]?.find((removal) => {
      const op = this.part.ops[this.removes[removal]!]!
      return 'value' in op && op.value === value && !others.includes(removal)
    })
  }

  private matched(state: Omit<RemovalMatching, 'id'>): RemovalMatching {
    const { first, others, taken, left, floor } = state
    const key = `${first} ${taken} ${left} ${floor} ${others.join()}`
    const known = this.known.get(key) ?? { ...state, id: this.known.size }
    this.known.set(key, known)
    return known
  }
}
