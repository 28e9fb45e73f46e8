/**
 * Reduces the linearizability search for a queue with repeated elements to a search over the order of insertions.
 *
 * A queue returns elements in insertion order, so each insertion can be matched with its removal immediately: among the
 * removals of that value that can come next, pick the first to complete. The search state is then the set of unmatched
 * removals instead of the queue's contents, and a wrong insertion order fails at once.
 *
 * Example: enqueues of a and b overlap, and much later one process dequeues b and then a. Trying a first fails
 * immediately, because the only removal that can come next returned b.
 *
 * The greedy match may be wrong if a removal has an unknown outcome or found the queue empty. A linearization that the
 * search finds is then still valid, but finding none proves nothing.
 *
 * Cost: still exponential in the worst case, but in the number of overlapping operations, not in the length of the
 * queue. Source: docs/concepts/algorithms.md has the proof.
 */
import type { Model, Part, Primitive, ReducedProblem } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'
import { filterIndices } from '../../shared/sorting.ts'
import type { CollectionOp } from './collection-op.ts'
import { RemovalMatcher, type RemovalMatching } from './removals.ts'

interface NumberedOperation {
  readonly op: CollectionOp
  readonly number: number
}

export const reduceToRemovals = (
  part: Part<CollectionOp>,
  initial: readonly Primitive[],
): ReducedProblem<RemovalMatching, NumberedOperation> | undefined => {
  const { ops, start, end } = part
  // A peek needs the contents of the queue, which this search does not keep.
  if (ops.some(({ f }) => f === 'peek')) return undefined
  const firstInsertStart = initial.length > 0 ? -1 : (start[ops.findIndex(({ f }) => f === 'insert')] ?? NEVER)
  const isEmptyAfterInsert = ({ f }: CollectionOp, number: number): boolean =>
    f === 'empty' && end[number]! > firstInsertStart
  const removals = new RemovalMatcher(part, ops.some(isEmptyAfterInsert) ? firstInsertStart : NEVER)
  const init = initial.reduce<RemovalMatching | undefined>(
    (matched, value) => matched && removals.withOne(matched, value, NEVER),
    removals.none,
  )
  if (init === undefined) return undefined
  return {
    ...(ops.some(isEmptyAfterInsert)
      ? { certain: filterIndices(ops.length, (number) => ops[number]!.f !== 'empty') }
      : {}),
    part: { ...part, ops: ops.map((op, number) => ({ op, number })) },
    model: createRemovalModel(part, removals, init),
    legalOrder: (order) => findLegalOrder(part, initial, order, removals),
  }
}

const createRemovalModel = (
  { end }: Part<CollectionOp>,
  removals: RemovalMatcher,
  init: RemovalMatching,
): Model<RemovalMatching, NumberedOperation> => ({
  name: 'queue',
  summary: 'the removals of a queue in the order of its inserts',
  init,
  operation: () => undefined,
  step: (state, { op, number }) => {
    if (op.f === 'insert') return removals.withOne(state, op.value, end[number]!)
    if (op.f === 'empty') return removals.withNone(state, number)
    return removals.has(state, number) ? state : undefined
  },
  // Empty removals count as pure although they may change the state. That is safe, because the search applies a pure
  // operation eagerly only if the state stays the same.
  pure: ({ op }) => op.f !== 'insert',
  stateKey: ({ id }) => id,
  opKey: ({ op, number }) => (op.f === 'insert' ? removals.kindOf(op.value, end[number]!) : number),
  explains: (cause, effect) => cause.op.f === 'insert' && effect.op.f !== 'insert',
  describe: ({ op }) => op.f,
})

/** Builds a full linearization from the order that the search found, placing each operation as early as possible. */
const findLegalOrder = (
  { ops, start }: Part<CollectionOp>,
  initial: readonly Primitive[],
  order: readonly number[],
  removals: RemovalMatcher,
): number[] => {
  const moments: { readonly op: number; readonly at: number; readonly turn: number }[] = []
  let matched = removals.none
  let lastIn = -1
  let lastOut = -1
  // Empty removals split the order into phases. Within a phase, insertions go before removals at the same moment.
  let turn = 0
  const placeRemoval = (op: number | undefined): void => {
    if (op === undefined) return
    lastOut = Math.max(lastOut, lastIn, start[op]!)
    moments.push({ op, at: lastOut, turn: turn + 1 })
  }
  const matchInsertion = (value: Primitive): void => {
    placeRemoval(removals.nextOf(matched, value))
    matched = removals.withOne(matched, value, NEVER) ?? matched
  }
  for (const value of initial) matchInsertion(value)
  for (const number of order) {
    const op = ops[number]!
    if (op.f === 'insert') {
      lastIn = Math.max(lastIn, start[number]!)
      moments.push({ op: number, at: lastIn, turn })
      matchInsertion(op.value)
    } else if (op.f === 'empty') {
      for (const take of removals.takesOfLeft(matched)) placeRemoval(take)
      matched = removals.withNone(matched, number) ?? matched
      lastIn = Math.max(lastIn, lastOut, start[number]!)
      lastOut = lastIn
      moments.push({ op: number, at: lastIn, turn: turn + 2 })
      turn += 3
    }
  }
  return moments
    .sort((a, b) => Math.floor(a.turn / 3) - Math.floor(b.turn / 3) || a.at - b.at || a.turn - b.turn)
    .map(({ op }) => op)
}
