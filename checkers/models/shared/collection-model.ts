/**
 * The shared model of queues, stacks and priority queues, which differ only in which element a removal takes.
 *
 * A removal that completes without an element found the collection empty. A removal of unknown outcome takes whichever
 * element is next. A failed removal is ignored, because histories do not reliably say whether it failed because the
 * collection was empty. A peek returns what a removal would return, and changes nothing.
 */
import {
  type Model,
  type ModelSettings,
  type Primitive,
  type RecordedOperation,
  show,
  tag,
  UnsupportedOperationError,
} from '../../core/model.ts'
import { requireAcknowledgement } from '../../core/results.ts'
import type { CollectionOp } from './collection-op.ts'
import { reduceToRemovals } from './reduce-queue.ts'

/** The names that one kind of collection uses for its operations, in histories and in reports. */
export interface CollectionVocabulary {
  /** Operation names accepted in histories. Error messages use the first of each list. */
  readonly insert: readonly [string, ...string[]]
  readonly remove: readonly [string, ...string[]]
  /** Past-tense verbs for reports, such as "enqueued" and "dequeued". */
  readonly inserted: string
  readonly removed: string
  /** Converts a recorded value to the element that the model compares. @throws UnsupportedOperationError */
  readonly element: (value: unknown) => Primitive
}

export interface CollectionDefinition<S>
  extends CollectionVocabulary,
    Pick<Model<S, CollectionOp>, 'summary' | 'step' | 'stateKey'> {
  readonly name: Exclude<NonNullable<Model['collection']>, 'set'>
  readonly empty: () => S
}

/** Returns a model's `configure` function. The `initial` setting lists elements in insertion order. */
export const createCollectionModel = <S>(kind: CollectionDefinition<S>) => {
  const { name, summary, empty, step, stateKey, element } = kind
  const configure = (settings: ModelSettings = {}): Model<S, CollectionOp> => {
    const initial = readInitialElements(settings.initial).map(element)
    return {
      name,
      summary,
      configure,
      step,
      stateKey,
      get init(): S {
        return initial.reduce((state, value) => step(state, { f: 'insert', value })!, empty())
      },
      // Only collections that begin empty are decided without a search.
      ...(initial.length === 0 ? { collection: name } : {}),
      operation: (recorded) => readOperation(recorded, kind),
      pure: (op) => op.f === 'empty' || op.f === 'peek',
      opKey: (op) => ('value' in op ? op.f[0] + tag(op.value) : op.f),
      partition: (_op, key) => key,
      explains,
      // Initial elements have no group: dropping their operations would leave them in the collection.
      group: (op) => ('value' in op && !initial.includes(op.value) ? op.value : undefined),
      describe: (op) => describeOperation(op, kind),
      ...(name === 'queue' ? { reduced: (part) => reduceToRemovals(part, initial) } : {}),
    }
  }
  return configure
}

export const readInitialElements = (initial: unknown): readonly unknown[] => {
  if (initial === undefined || initial === null) return []
  if (Array.isArray(initial)) return initial
  throw new UnsupportedOperationError(`initial state ${JSON.stringify(initial)}: expected a list of elements`)
}

const readOperation = (recorded: RecordedOperation, vocabulary: CollectionVocabulary): CollectionOp | undefined => {
  const { f, outcome, value, result } = recorded
  const { insert, remove, element } = vocabulary
  if (insert.includes(f)) {
    if (value === null || value === undefined)
      throw new UnsupportedOperationError(`${f} of nothing: expected an element; null stands for none`)
    requireAcknowledgement(recorded)
    return outcome === 'fail' ? undefined : { f: 'insert', value: element(value) }
  }
  if (f === 'peek') {
    if (outcome !== 'ok') return undefined
    return result === null || result === undefined ? { f: 'empty', isPeek: true } : { f, value: element(result) }
  }
  if (!remove.includes(f))
    throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected ${insert[0]}, ${remove[0]} or peek`)
  if (outcome === 'info') return { f: 'take' }
  if (outcome === 'fail') return undefined
  return result === null || result === undefined ? { f: 'empty' } : { f: 'remove', value: element(result) }
}

/**
 * An insertion explains the removal and the peeks of its element. A removal may explain any later result, because it
 * exposes the next element or empties the collection. A removal of unknown outcome needs no cause, because it may never
 * take effect.
 */
const explains = (cause: CollectionOp, effect: CollectionOp): boolean => {
  if (effect.f === 'insert' || effect.f === 'take') return false
  if (cause.f === 'insert') return effect.f !== 'empty' && effect.value === cause.value
  return cause.f === 'take' || cause.f === 'remove'
}

const describeOperation = (op: CollectionOp, { inserted, removed }: CollectionVocabulary): string => {
  switch (op.f) {
    case 'insert':
      return `${inserted} ${show(op.value)}`
    case 'remove':
      return `${removed} ${show(op.value)}`
    case 'peek':
      return `peeked at ${show(op.value)}`
    case 'empty':
      return `${op.isPeek ? 'peeked at' : removed} nothing: it was empty`
    case 'take':
      return `may have ${removed} something`
  }
}
