/** A stack with `push`, `pop` and `peek`. A pop returns null if the stack is empty. */
import { primitive } from '../core/model.ts'
import { type CanonicalMap, CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts'
import { createCollectionModel } from './shared/collection-model.ts'
import type { CollectionOp } from './shared/collection-op.ts'

/** The elements by their height above the bottom. */
export interface StackState {
  readonly maps: CanonicalMaps
  readonly items: CanonicalMap
  readonly height: number
}

const step = (state: StackState, op: CollectionOp): StackState | undefined => {
  const { maps, items, height } = state
  if (op.f === 'empty') return height === 0 ? state : undefined
  if (op.f === 'insert') return { maps, items: maps.set(items, height, maps.number(op.value)), height: height + 1 }
  if (height === 0) return undefined
  const top = height - 1
  if (op.f !== 'take' && maps.get(items, top) !== maps.number(op.value)) return undefined
  if (op.f === 'peek') return state
  return { maps, items: maps.delete(items, top), height: top }
}

export const configure = createCollectionModel<StackState>({
  name: 'stack',
  summary: 'a stack with push, pop and peek; each key is checked separately',
  empty: () => ({ maps: new CanonicalMaps(), items: EMPTY_MAP, height: 0 }),
  step,
  stateKey: ({ items }) => items.id,
  insert: ['push'],
  remove: ['pop'],
  inserted: 'pushed',
  removed: 'popped',
  element: primitive,
})

export default configure()
