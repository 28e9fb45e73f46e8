/**
 * A set with `add`, `remove` (or `delete`), `contains`, and `read`, which returns all elements. An add or remove may
 * return true or false to say whether it changed the set. Each element is an independent object unless the whole set is
 * read.
 */
import {
  type Model,
  type ModelSettings,
  type Primitive,
  primitive,
  type RecordedOperation,
  show,
  tag,
  UnsupportedOperationError,
} from '../core/model.ts'
import { requireAcknowledgement } from '../core/results.ts'
import { type CanonicalMap, CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts'
import { readInitialElements } from './shared/collection-model.ts'

export type SetOp =
  /** `absent`: the add reported that the element was not in the set yet. */
  | { readonly f: 'add'; readonly value: Primitive; readonly absent: boolean }
  /** `present`: the remove reported that the element was in the set. */
  | { readonly f: 'remove'; readonly value: Primitive; readonly present: boolean }
  /** Also represents an add or remove that reported no change; `by` names the original operation. */
  | {
      readonly f: 'contains'
      readonly value: Primitive
      readonly answer: boolean
      readonly by: 'contains' | 'add' | 'remove'
    }
  | { readonly f: 'read'; readonly elements: ReadonlySet<Primitive> }

export interface SetState {
  readonly maps: CanonicalMaps
  readonly elements: CanonicalMap
  /** Caches each read's result as a canonical map, so that it can be compared with the state in O(1). */
  readonly expected: Map<SetOp, CanonicalMap>
}

const readOperation = (recorded: RecordedOperation): SetOp | undefined => {
  const { outcome, value, result } = recorded
  const f = recorded.f === 'delete' ? 'remove' : recorded.f
  switch (f) {
    case 'read':
      if (outcome !== 'ok') return undefined
      if (Array.isArray(result)) return { f, elements: new Set(result.map(primitive)) }
      throw new UnsupportedOperationError(`read of ${JSON.stringify(result)}: expected a list of elements`)
    case 'contains':
      if (outcome !== 'ok') return undefined
      if (typeof result === 'boolean') return { f, value: primitive(value), answer: result, by: 'contains' }
      throw new UnsupportedOperationError(`contains answered ${JSON.stringify(result)}: expected true or false`)
    case 'add':
    case 'remove': {
      if (outcome === 'fail') return undefined
      if (typeof result !== 'boolean') requireAcknowledgement(recorded)
      const element = primitive(value)
      if (outcome === 'ok' && result === false) return { f: 'contains', value: element, answer: f === 'add', by: f }
      const isChanged = outcome === 'ok' && result === true
      return f === 'add' ? { f, value: element, absent: isChanged } : { f, value: element, present: isChanged }
    }
  }
  throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected add, remove, contains or read`)
}

const step = (state: SetState, op: SetOp): SetState | undefined => {
  const { maps, elements, expected } = state
  if (op.f === 'read') return elements === getExpected(op, state) ? state : undefined
  const key = maps.number(op.value)
  const isPresent = maps.get(elements, key) !== undefined
  if (op.f === 'contains') return isPresent === op.answer ? state : undefined
  if (op.f === 'add') {
    if (isPresent) return op.absent ? undefined : state
    return { maps, elements: maps.set(elements, key, 1), expected }
  }
  if (!isPresent) return op.present ? undefined : state
  return { maps, elements: maps.delete(elements, key), expected }
}

const getExpected = (read: Extract<SetOp, { f: 'read' }>, { maps, expected }: SetState): CanonicalMap => {
  const known = expected.get(read)
  if (known !== undefined) return known
  let map = EMPTY_MAP
  for (const element of read.elements) map = maps.set(map, maps.number(element), 1)
  expected.set(read, map)
  return map
}

const opKey = (op: SetOp): string => {
  if (op.f === 'read') return `?${[...op.elements].map(tag).sort().join()}`
  if (op.f === 'contains') return `${op.answer ? '∋' : '∌'}${tag(op.value)}`
  if (op.f === 'add') return `${op.absent ? '+!' : '+'}${tag(op.value)}`
  return `${op.present ? '-!' : '-'}${tag(op.value)}`
}

const explains = (cause: SetOp, effect: SetOp): boolean => {
  if (cause.f !== 'add' && cause.f !== 'remove') return false
  if (effect.f === 'read') return effect.elements.has(cause.value) === (cause.f === 'add')
  if (effect.value !== cause.value) return false
  if (effect.f === 'contains') return effect.answer === (cause.f === 'add')
  return cause.f === 'add' ? effect.f === 'remove' && effect.present : effect.f === 'add' && effect.absent
}

const describeOperation = (op: SetOp): string => {
  switch (op.f) {
    case 'read': {
      const elements = [...op.elements]
      const more = elements.length > 8 ? `, … (${elements.length})` : ''
      return `read {${elements.slice(0, 8).map(show).join(', ')}${more}}`
    }
    case 'contains':
      return `found ${show(op.value)} ${op.answer ? '' : 'not '}there${attempts[op.by]}`
    case 'add':
      return `added ${show(op.value)}${op.absent ? ', which was not there,' : ''}`
    case 'remove':
      return `removed ${show(op.value)}${op.present ? ', which was there,' : ''}`
  }
}

const attempts = { contains: '', add: ' when adding it', remove: ' when removing it' }

export const configure = (settings: ModelSettings = {}): Model<SetState, SetOp> => {
  const initial = readInitialElements(settings.initial).map(primitive)
  return {
    name: 'set',
    summary: 'a set with add, remove, contains and read; each key, and each element, is checked separately',
    configure,
    get init(): SetState {
      const maps = new CanonicalMaps()
      const elements = initial.reduce<CanonicalMap>((map, element) => maps.set(map, maps.number(element), 1), EMPTY_MAP)
      return { maps, elements, expected: new Map() }
    },
    operation: readOperation,
    step,
    pure: (op) => op.f === 'contains' || op.f === 'read',
    stateKey: ({ elements }) => elements.id,
    opKey,
    partition: (_op, key) => key,
    touches: (op) => (op.f === 'read' ? undefined : [op.value]),
    // Only sets that begin empty are decided without a search.
    ...(initial.length === 0 ? { collection: 'set' } : {}),
    explains,
    describe: describeOperation,
  }
}

export default configure()
