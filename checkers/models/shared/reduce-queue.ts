/**
 * Searches for an order of the insertions of a queue in which elements repeat, without the contents of the queue.
 * An insertion determines its removal: of the removals of its value that can come next, the one that completes
 * first. The remaining removals are the state of the search (docs/algorithms.md has the proof).
 *
 * With removals of unknown outcome, and with removals that found nothing, the choice may be wrong. Then an order
 * that is found is valid, but nothing follows if none is found.
 */
import type { Model, Part, Primitive, Reduced } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'
import { indicesWhere } from '../../shared/sorting.ts'
import type { CollectionOp } from './collection-op.ts'
import { type Matched, Removals } from './removals.ts'

interface Numbered {
  readonly op: CollectionOp
  readonly number: number
}

export const reduceToRemovals = (
  part: Part<CollectionOp>,
  initial: readonly Primitive[],
): Reduced<Matched, Numbered> | undefined => {
  const { ops, start, end } = part
  // A peek needs the contents of the queue, which this search does not keep.
  if (ops.some(({ f }) => f === 'peek')) return undefined
  const begun = initial.length > 0 ? -1 : (start[ops.findIndex(({ f }) => f === 'insert')] ?? NEVER)
  const isLate = ({ f }: CollectionOp, number: number): boolean =>
    f === 'empty' && end[number]! > begun
  const removals = new Removals(part, ops.some(isLate) ? begun : NEVER)
  const init = initial.reduce<Matched | undefined>(
    (matched, value) => matched && removals.withOne(matched, value, NEVER),
    removals.none,
  )
  if (init === undefined) return undefined
  return {
    ...(ops.some(isLate)
      ? { certain: indicesWhere(ops.length, (number) => ops[number]!.f !== 'empty') }
      : {}),
    part: { ...part, ops: ops.map((op, number) => ({ op, number })) },
    model: createRemovalModel(part, removals, init),
    legalOrder: (order) => findLegalOrder(part, initial, order, removals),
  }
}

const createRemovalModel = (
  { end }: Part<CollectionOp>,
  removals: Removals,
  init: Matched,
): Model<Matched, Numbered> => ({
  name: 'queue',
  summary: 'the removals of a queue in the order of its inserts',
  init,
  operation: () => undefined,
  step: (state, { op, number }) => {
    if (op.f === 'insert') return removals.withOne(state, op.value, end[number]!)
    if (op.f === 'empty') return removals.withNone(state, number)
    return removals.has(state, number) ? state : undefined
  },
  // The search applies a removal that found nothing at once only if it does not change the state.
  pure: ({ op }) => op.f !== 'insert',
  stateKey: ({ id }) => id,
  opKey: ({ op, number }) => (op.f === 'insert' ? removals.kindOf(op.value, end[number]!) : number),
  explains: (cause, effect) => cause.op.f === 'insert' && effect.op.f !== 'insert',
  describe: ({ op }) => op.f,
})

/** All operations at the earliest moments that the proof allows. */
const findLegalOrder = (
  { ops, start }: Part<CollectionOp>,
  initial: readonly Primitive[],
  order: readonly number[],
  removals: Removals,
): number[] => {
  const moments: { readonly op: number; readonly at: number; readonly turn: number }[] = []
  let matched = removals.none
  let lastIn = -1
  let lastOut = -1
  // Between two removals that found nothing, insertions at a moment come before removals.
  let turn = 0
  const comeOut = (op: number | undefined): void => {
    if (op === undefined) return
    lastOut = Math.max(lastOut, lastIn, start[op]!)
    moments.push({ op, at: lastOut, turn: turn + 1 })
  }
  const goIn = (value: Primitive): void => {
    comeOut(removals.nextOf(matched, value))
    matched = removals.withOne(matched, value, NEVER) ?? matched
  }
  for (const value of initial) goIn(value)
  for (const number of order) {
    const op = ops[number]!
    if (op.f === 'insert') {
      lastIn = Math.max(lastIn, start[number]!)
      moments.push({ op: number, at: lastIn, turn })
      goIn(op.value)
    } else if (op.f === 'empty') {
      for (const take of removals.takesOfLeft(matched)) comeOut(take)
      matched = removals.withNone(matched, number) ?? matched
      lastIn = Math.max(lastIn, lastOut, start[number]!)
      lastOut = lastIn
      moments.push({ op: number, at: lastIn, turn: turn + 2 })
      turn += 3
    }
  }
  return moments
    .sort(
      (a, b) => Math.floor(a.turn / 3) - Math.floor(b.turn / 3) || a.at - b.at || a.turn - b.turn,
    )
    .map(({ op }) => op)
}
