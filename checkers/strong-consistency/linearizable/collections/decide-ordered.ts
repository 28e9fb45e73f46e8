/**
 * Decides whether a queue, stack or priority queue is linearizable when no element is inserted twice.
 *
 * The algorithm for each collection needs to know which element each removal took. A removal of unknown outcome may
 * have taken any element that was never returned, so there are up to three passes:
 * 1. Ignore these removals. If the history passes, it is linearizable.
 * 2. Let every unreturned element leave at any time after the first such removal begins. If the history still fails, it
 *    is a violation.
 * 3. Give each such removal one element, earliest deadline first. If the history passes, it is linearizable. Otherwise
 *    the general search decides.
 *
 * Example: enqueue 1, enqueue 2, a dequeue that times out, a dequeue that returns 2. Pass 1 fails because 2
 * overtakes 1. Pass 3 gives 1 to the dequeue that timed out, and succeeds.
 */
import type { Model, Part } from '../../../core/model.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { NEVER } from '../../../shared/part.ts'
import { filterIndices } from '../../../shared/sorting.ts'
import { decidePriorityQueue, findPriorityQueueDeadlines } from './decide-priority-queue.ts'
import { decideQueue, findQueueDeadlines } from './decide-queue.ts'
import { decideStack, findStackDeadlines } from './decide-stack.ts'
import { computeLifetimes, type ElementLifetimes, NO_OPERATION, type ViolatingElements } from './lifetimes.ts'
import { SuffixMinTree } from './trees.ts'

/** Checks the limits between steps; `bytes` is the size of the tables. @throws LimitExceededError */
export type LimitCheck = (bytes: number) => void

export type CollectionKind = Exclude<NonNullable<Model['collection']>, 'set'>

interface CollectionAlgorithm {
  /** Undefined if the history is linearizable. */
  readonly decide: (all: ElementLifetimes, poll: LimitCheck) => ViolatingElements | undefined
  /** Finds a set of elements that violates the model. Returns undefined if the history is linearizable. */
  readonly deadlines: (all: ElementLifetimes) => Int32Array
}

const algorithms: Readonly<Record<CollectionKind, CollectionAlgorithm>> = {
  queue: { decide: decideQueue, deadlines: findQueueDeadlines },
  stack: { decide: decideStack, deadlines: findStackDeadlines },
  'priority-queue': { decide: decidePriorityQueue, deadlines: findPriorityQueueDeadlines },
}

/**
 * The operations of a violation. Each entry of `units` holds the operations on one element, or one removal that found
 * nothing.
 */
export interface OrderedViolation {
  readonly units: readonly (readonly number[])[]
  /** Whether the proof must include the removals of unknown outcome, because one of its elements was never returned. */
  readonly takes: boolean
}

export type CollectionDecision = 'linearizable' | 'undecided' | OrderedViolation

export const decideOrderedCollection = (
  part: Part<CollectionOp>,
  kind: CollectionKind,
  poll: LimitCheck,
): CollectionDecision => {
  const algorithm = algorithms[kind]
  poll(part.ops.length * 80)
  const all = computeLifetimes(part)
  if (all === undefined) return 'undecided'
  if ('impossible' in all) return { units: [all.impossible], takes: false }
  const strict = algorithm.decide(all, poll)
  if (strict === undefined) return 'linearizable'
  const unreturned = filterIndices(all.size, (i) => all.remove[i] === NO_OPERATION)
  if (all.takes.length === 0 || unreturned.length === 0) return toViolation(all, strict)
  const relaxed = withRemovals(all, unreturned, () => all.takes[0]!)
  const suspects = algorithm.decide(relaxed, poll)
  if (suspects !== undefined) return toViolation(all, suspects)
  const assigned = assignRemovals(all, unreturned, algorithm)
  return algorithm.decide(assigned, poll) === undefined ? 'linearizable' : 'undecided'
}

/** Assigns the elements with the earliest deadlines to the earliest removals of unknown outcome. */
const assignRemovals = (
  all: ElementLifetimes,
  unreturned: readonly number[],
  algorithm: CollectionAlgorithm,
): ElementLifetimes => {
  const deadlines = algorithm.deadlines(all)
  const empties = new SuffixMinTree(all.span + 1, NEVER)
  all.emptyFrom.forEach((from, d) => {
    empties.put(from, all.emptyTo[d]!)
  })
  for (const i of unreturned) deadlines[i] = Math.min(deadlines[i]!, empties.from(all.insertTo[i]!))
  const urgent = unreturned.filter((i) => deadlines[i] !== NEVER).sort((a, b) => deadlines[a]! - deadlines[b]!)
  return withRemovals(all, urgent.slice(0, all.takes.length), (place) => all.takes[place]!)
}

/** Returns a copy in which the removal of each given element begins at rank `from(place)` and may end at any time. */
const withRemovals = (
  all: ElementLifetimes,
  elements: readonly number[],
  from: (place: number) => number,
): ElementLifetimes => {
  const removeFrom = all.removeFrom.slice()
  elements.forEach((i, place) => {
    removeFrom[i] = from(place)
  })
  return { ...all, removeFrom }
}

const toViolation = (all: ElementLifetimes, { elements, empties }: ViolatingElements): OrderedViolation => ({
  units: [
    ...elements
      .toSorted((a, b) => a - b)
      .map((i) => [all.insert[i]!, all.remove[i]!].filter((op) => op !== NO_OPERATION)),
    ...empties.map((d) => [all.empties[d]!]),
  ],
  takes: elements.some((i) => all.remove[i] === NO_OPERATION),
})
