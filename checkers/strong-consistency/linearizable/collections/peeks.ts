/**
 * Heuristics for a queue, stack or priority queue with peeks, in which no element is inserted twice. Each sets up a short
 * search: `findSuspects` picks a few operations that probably violate the model, and `guide` prunes insertion orders that
 * would fail only much later. A bug here can cost time, but cannot change a verdict.
 */
import type { Model, Part, Primitive } from '../../../core/model.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { NEVER } from '../../../shared/part.ts'
import { indicesWhere } from '../../../shared/sorting.ts'
import type { CollectionKind } from './decide-ordered.ts'
import { rankEvents } from './lifetimes.ts'
import { SuffixMinTree } from './trees.ts'

/** Operations are referred to by number; times are event ranks. */
interface Element {
  readonly value: Primitive
  readonly insert: number
  /** The peeks and the removal that returned this element. */
  readonly sights: number[]
  remove: number | undefined
  /** If the element was inserted, it stayed at least until this rank. */
  until: number
}

export class Peeks {
  private readonly from: Int32Array
  private readonly to: Int32Array
  private readonly span: number
  private readonly takes: readonly number[]
  private readonly elements = new Map<Primitive, Element>()
  /** Whether every element is inserted once. */
  readonly isUnique: boolean

  constructor(
    private readonly part: Part<CollectionOp>,
    private readonly kind: CollectionKind,
  ) {
    const { ops } = part
    const { from, to, span } = rankEvents(part)
    this.from = from
    this.to = to
    this.span = span
    this.takes = indicesWhere(ops.length, (number) => ops[number]!.f === 'take')
    const until = from[this.takes[0] ?? -1] ?? span
    ops.forEach((op, insert) => {
      if (op.f === 'insert')
        this.elements.set(op.value, {
          value: op.value,
          insert,
          sights: [],
          remove: undefined,
          until,
        })
    })
    this.isUnique = this.elements.size === ops.filter(({ f }) => f === 'insert').length
    ops.forEach((op, number) => {
      const element = op.f === 'peek' || op.f === 'remove' ? this.elements.get(op.value) : undefined
      if (element === undefined) return
      element.sights.push(number)
      if (op.f === 'remove') element.remove = number
      element.until = op.f === 'remove' ? from[number]! : element.until
    })
    for (const element of this.elements.values())
      element.until = Math.max(element.until, from[element.sights.at(-1) ?? -1] ?? 0)
  }

  /**
   * Finds a peek or removal whose element was absent, or certainly behind another element. Returns it together with the
   * operations that show this, in ascending order. O(n log n).
   */
  findSuspects(): readonly number[] | undefined {
    const { from, to, span } = this
    const ranked = [...this.elements.values()].sort((a, b) => this.rankOf(a) - this.rankOf(b))
    const arrivals = [...ranked.keys()].sort(
      (a, b) => this.since(ranked[a]!) - this.since(ranked[b]!),
    )
    const present = new SuffixMinTree(span + 1, NEVER)
    let arrived = 0
    for (const [sight, op] of this.part.ops.entries()) {
      if (op.f === 'insert' || op.f === 'take') continue
      for (; arrived < arrivals.length; arrived++) {
        const rank = arrivals[arrived]!
        if (this.since(ranked[rank]!) > from[sight]!) break
        present.put(ranked[rank]!.until, rank)
      }
      const next = ranked[present.from(to[sight]!)]
      if (op.f === 'empty') {
        if (next !== undefined) return this.withOperationsOf(sight, [next])
        continue
      }
      const own = this.elements.get(op.value)
      if (own === undefined) return [sight]
      const isAbsent =
        to[sight]! < from[own.insert]! || (to[own.remove ?? -1] ?? NEVER) < from[sight]!
      if (isAbsent) return this.withOperationsOf(sight, [own])
      if (next !== undefined && this.hides(next, own))
        return this.withOperationsOf(sight, [own, next])
    }
    return undefined
  }

  /** Wraps the model so that it rejects an insertion if a later peek or removal rules out its order after a recent insertion. */
  guide<S>(model: Model<S, CollectionOp>): Model<Guided<S>, CollectionOp> {
    const { name, summary, operation, pure, opKey, explains, describe } = model
    return {
      name,
      summary,
      operation,
      pure,
      opKey,
      describe,
      ...(explains && { explains }),
      init: { state: model.init, recent: [] },
      stateKey: ({ state }) => model.stateKey(state),
      step: (before, op) => {
        const state = model.step(before.state, op)
        if (state === undefined) return undefined
        if (op.f !== 'insert') return { state, recent: before.recent }
        const newer = this.elements.get(op.value)!
        const { recent } = before
        if (recent.some((older) => this.cannotFollow(older, newer))) return undefined
        return { state, recent: [...recent.slice(-RECENT), newer] }
      },
    }
  }

  /** Returns a rank by which the element was certainly inserted. */
  private since({ insert, sights }: Element): number {
    return Math.min(this.to[insert]!, this.to[sights[0] ?? -1] ?? NEVER)
  }

  /** Sort key: the lower the key, the more other elements this element is certain to come out before. */
  private rankOf(element: Element): number {
    if (this.kind === 'priority-queue') return element.value as number
    return this.kind === 'queue' ? this.since(element) : -this.from[element.insert]!
  }

  /** Whether one element certainly comes out before the other, if both are there. */
  private hides(one: Element, other: Element): boolean {
    if (this.kind === 'priority-queue') return this.rankOf(one) < this.rankOf(other)
    const [older, newer] = this.kind === 'queue' ? [one, other] : [other, one]
    return this.since(older) < this.from[newer.insert]!
  }

  /** Whether inserting `older` before `newer` would make a peek or removal return one while the other is ahead of it. */
  private cannotFollow(older: Element, newer: Element): boolean {
    const { from, to, kind } = this
    if (kind === 'queue') return newer.sights.some((sight) => to[sight]! < older.until)
    const since = this.since(newer)
    const isHidden = (sight: number): boolean => from[sight]! > since && to[sight]! < newer.until
    return kind === 'stack' && older.sights.some(isHidden)
  }

  private withOperationsOf(sight: number, elements: readonly Element[]): readonly number[] {
    const own = elements.flatMap(({ insert, remove, sights }) => [
      insert,
      remove ?? insert,
      sights[0] ?? insert,
      sights.at(-1) ?? insert,
    ])
    return [...new Set([sight, ...own, ...this.takes])].sort((a, b) => a - b)
  }
}

/** How many earlier insertions the search compares a new one with. */
const RECENT = 24

interface Guided<S> {
  readonly state: S
  /** The most recent insertions, which the search may have ordered wrongly against overlapping insertions. */
  readonly recent: readonly Element[]
}
