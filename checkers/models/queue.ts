/** A FIFO queue with `enqueue`, `dequeue` and `peek`. A dequeue returns null if the queue is empty. */
import { primitive } from '../core/model.ts'
import { type CanonicalMap, CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts'
import { createCollectionModel } from './shared/collection-model.ts'
import type { CollectionOp } from './shared/collection-op.ts'

/** The elements by index. `head` resets to 0 when the queue empties, so that all empty queues are the same state. */
export interface QueueState {
  readonly maps: CanonicalMaps
  readonly items: CanonicalMap
  readonly head: number
  readonly length: number
}

const step = (state: QueueState, op: CollectionOp): QueueState | undefined => {
  const { maps, items, head, length } = state
  if (op.f === 'empty') return length === 0 ? state : undefined
  if (op.f === 'insert') {
    const longer = maps.set(items, head + length, maps.number(op.value))
    return { maps, items: longer, head, length: length + 1 }
  }
  if (length === 0) return undefined
  if (op.f !== 'take' && maps.get(items, head) !== maps.number(op.value)) return undefined
  if (op.f === 'peek') return state
  const next = length === 1 ? 0 : head + 1
  return { maps, items: maps.delete(items, head), head: next, length: length - 1 }
}

export const configure = createCollectionModel<QueueState>({
  name: 'queue',
  summary: 'a first-in-first-out queue with enqueue, dequeue and peek; each key is checked separately',
  empty: () => ({ maps: new CanonicalMaps(), items: EMPTY_MAP, head: 0, length: 0 }),
  step,
  stateKey: ({ items, head }) => head * 2 ** 26 + items.id,
  insert: ['enqueue', 'enq'],
  remove: ['dequeue', 'deq'],
  inserted: 'enqueued',
  removed: 'dequeued',
  element: primitive,
})

export default configure()
