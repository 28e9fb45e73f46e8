/**
 * A priority queue of numbers with `insert`, `extract-min` and `peek`. An extraction returns null if the queue is
 * empty.
 */
import { UnsupportedOperationError } from '../core/model.ts'
import { type CanonicalMap, CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts'
import { createCollectionModel } from './shared/collection-model.ts'
import type { CollectionOp } from './shared/collection-op.ts'

export interface PriorityQueueState {
  readonly maps: CanonicalMaps
  readonly counts: CanonicalMap
}

const step = (state: PriorityQueueState, op: CollectionOp): PriorityQueueState | undefined => {
  const { maps, counts } = state
  if (op.f === 'empty') return counts === EMPTY_MAP ? state : undefined
  if (op.f === 'insert') {
    const key = maps.number(op.value)
    return { maps, counts: maps.set(counts, key, (maps.get(counts, key) ?? 0) + 1) }
  }
  const { least } = counts
  if (counts === EMPTY_MAP || (op.f !== 'take' && op.value !== least)) return undefined
  if (op.f === 'peek') return state
  const key = maps.number(least)
  const left = maps.get(counts, key)! - 1
  return { maps, counts: left === 0 ? maps.delete(counts, key) : maps.set(counts, key, left) }
}

const readNumber = (value: unknown): number => {
  if (typeof value === 'number') return value
  throw new UnsupportedOperationError(`element ${JSON.stringify(value)}: expected a number`)
}

export const configure = createCollectionModel<PriorityQueueState>({
  name: 'priority-queue',
  summary: 'a priority queue of numbers with insert, extract-min and peek; each key is checked separately',
  empty: () => {
    const maps: CanonicalMaps = new CanonicalMaps((key) => maps.name(key) as number)
    return { maps, counts: EMPTY_MAP }
  },
  step,
  stateKey: ({ counts }) => counts.id,
  insert: ['insert', 'add'],
  remove: ['extract-min', 'delete-min', 'remove-min'],
  inserted: 'inserted',
  removed: 'extracted',
  element: readNumber,
})

export default configure()
