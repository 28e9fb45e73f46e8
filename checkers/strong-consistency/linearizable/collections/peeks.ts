/**
 * Heuristics for a queue, stack or priority queue with peeks, in which no element is inserted twice. Each sets up a
 * short search: `findSuspects` picks a few operations that probably violate the model, and `guide` prunes insertion
 * orders that would fail only much later. A bug here can cost time, but cannot change a verdict.
 */
import type { Model, Part, Primitive } from '../../../core/model.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { NEVER } from '../../../shared/part.ts'
import { filterIndices } from '../../../shared/sorting.ts'
import type { CollectionKind } from './decide-ordered.ts'
import { rankEvents } from './lifetimes.ts'
import { SuffixMinTree } from './trees.ts'

/** An element and the numbers of the operations on it. Times are event ranks. */
interface Element {
  readonly value: Primitive
  readonly insert: number
  /** The peeks and the removal that returned this element. */
  readonly observations: number[]
  remove: number | undefined
  /** The element is certainly still in the collection at this rank, if it was inserted at all. */
  until: number
}

/** Heuristics that speed up the search for a queue, stack or priority queue with peeks. */
export class PeekHeuristics {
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
    this.takes = filterIndices(ops.length, (number) => ops[number]!.f === 'take')
    const until = from[this.takes[0] ?? -1] ?? span
    ops.forEach((op, insert) => {
      if (op.f === 'insert')
        this.elements.set(op.value, {
          value: op.value,
          insert,
          observations: [],
          remove: undefined,
          until,
        })
    })
    this.isUnique = this.elements.size === ops.filter(({ f }) => f === 'insert').length
    ops.forEach((op, number) => {
      const element = op.f === 'peek' || op.f === 'remove' ? this.elements.get(op.value) : undefined
      if (element === undefined) return
      element.observations.push(number)
      if (op.f === 'remove') element.remove = number
      element.until = op.f === 'remove' ? from[number]! : element.until
    })
    for (const element of this.elements.values())
      element.until = Math.max(element.until, from[element.observations.at(-1) ?? -1] ?? 0)
  }

  /**
   * Finds a peek or removal whose element was absent, or certainly behind another element. Returns it together with the
   * operations that show this, in ascending order. O(n log n).
   */
  findSuspects(): readonly number[] | undefined {
    const { from, to, span } = this
    const ranked = [...this.elements.values()].sort((a, b) => this.removalPriority(a) - this.removalPriority(b))
    const arrivals = [...ranked.keys()].sort((a, b) => this.insertedBy(ranked[a]!) - this.insertedBy(ranked[b]!))
    const present = new SuffixMinTree(span + 1, NEVER)
    let arrived = 0
    for (const [observation, op] of this.part.ops.entries()) {
      if (op.f === 'insert' || op.f === 'take') continue
      for (; arrived < arrivals.length; arrived++) {
        const rank = arrivals[arrived]!
        if (this.insertedBy(ranked[rank]!) > from[observation]!) break
        present.put(ranked[rank]!.until, rank)
      }
      const next = ranked[present.from(to[observation]!)]
      if (op.f === 'empty') {
        if (next !== undefined) return this.withOperationsOf(observation, [next])
        continue
      }
      const own = this.elements.get(op.value)
      if (own === undefined) return [observation]
      const isAbsent = to[observation]! < from[own.insert]! || (to[own.remove ?? -1] ?? NEVER) < from[observation]!
      if (isAbsent) return this.withOperationsOf(observation, [own])
      if (next !== undefined && this.isAheadOf(next, own)) return this.withOperationsOf(observation, [own, next])
    }
    return undefined
  }

  /**
   * Wraps the model to prune the search. The wrapper rejects an insertion if a later peek or removal shows that it
   * cannot follow one of the recent insertions.
   */
  guide<S>(model: Model<S, CollectionOp>): Model<GuidedState<S>, CollectionOp> {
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
        return { state, recent: [...recent.slice(-RECENT_INSERTIONS), newer] }
      },
    }
  }

  /** Returns a rank by which the element was certainly inserted. */
  private insertedBy({ insert, observations }: Element): number {
    return Math.min(this.to[insert]!, this.to[observations[0] ?? -1] ?? NEVER)
  }

  /**
   * Returns a sort key that approximates removal order: an element with a lower key comes out before more other
   * elements.
   */
  private removalPriority(element: Element): number {
    if (this.kind === 'priority-queue') return element.value as number
    return this.kind === 'queue' ? this.insertedBy(element) : -this.from[element.insert]!
  }

  /** Whether `one` must be removed before `other` when both are in the collection. */
  private isAheadOf(one: Element, other: Element): boolean {
    if (this.kind === 'priority-queue') return this.removalPriority(one) < this.removalPriority(other)
    const [older, newer] = this.kind === 'queue' ? [one, other] : [other, one]
    return this.insertedBy(older) < this.from[newer.insert]!
  }

  /**
   * Whether `newer` cannot have been inserted after `older`, because a peek or removal would then return the wrong
   * element.
   */
  private cannotFollow(older: Element, newer: Element): boolean {
    const { from, to, kind } = this
    if (kind === 'queue') return newer.observations.some((observation) => to[observation]! < older.until)
    const since = this.insertedBy(newer)
    const isHidden = (observation: number): boolean => from[observation]! > since && to[observation]! < newer.until
    return kind === 'stack' && older.observations.some(isHidden)
  }

  private withOperationsOf(observation: number, elements: readonly Element[]): readonly number[] {
    const own = elements.flatMap(({ insert, remove, observations }) => [
      insert,
      remove ?? insert,
      observations[0] ?? insert,
      observations.at(-1) ?? insert,
    ])
    return [...new Set([observation, ...own, ...this.takes])].sort((a, b) => a - b)
  }
}

/** How many earlier insertions the search compares a new one with. */
const RECENT_INSERTIONS = 24

interface GuidedState<S> {
  readonly state: S
  /** The most recent insertions, which the search may have ordered wrongly against overlapping insertions. */
  readonly recent: readonly Element[]
}
