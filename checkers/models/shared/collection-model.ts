/**
 * What queues, stacks and priority queues have in common: elements are inserted and removed one at a time, and
 * only the choice of the removed element differs.
 *
 * A completed removal without an element found nothing. A removal of unknown outcome removes whatever is next.
 * A failed removal did not happen: histories do not reliably tell whether it failed because the object was
 * empty. A peek returns what a removal would return, and changes nothing.
 */
import {
  type Model,
  NotInModel,
  type Primitive,
  type Recorded,
  type Settings,
  show,
  tag,
} from '../../core/model.ts'
import { requireAcknowledgement } from '../../core/results.ts'
import type { CollectionOp } from './collection-op.ts'
import { reduceToRemovals } from './reduce-queue.ts'

export interface Vocabulary {
  /** Names in histories; the first of each is the usual one. */
  readonly insert: readonly [string, ...string[]]
  readonly remove: readonly [string, ...string[]]
  /** In the past tense. */
  readonly inserted: string
  readonly removed: string
  /** The element as the model compares it. @throws NotInModel */
  readonly element: (value: unknown) => Primitive
}

export interface Kind<S>
  extends Vocabulary,
    Pick<Model<S, CollectionOp>, 'summary' | 'step' | 'stateKey'> {
  readonly name: Exclude<NonNullable<Model['collection']>, 'set'>
  readonly empty: () => S
}

/** Returns the `configure` of a model; the setting `initial` lists elements in the order of their insertion. */
export const createCollectionModel = <S>(kind: Kind<S>) => {
  const { name, summary, empty, step, stateKey, element } = kind
  const configure = (settings: Settings = {}): Model<S, CollectionOp> => {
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
      // An initial element would stay if all operations on its value were removed.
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
  throw new NotInModel(`initial state ${JSON.stringify(initial)}: expected a list of elements`)
}

const readOperation = (recorded: Recorded, vocabulary: Vocabulary): CollectionOp | undefined => {
  const { f, outcome, value, result } = recorded
  const { insert, remove, element } = vocabulary
  if (insert.includes(f)) {
    if (value === null || value === undefined)
      throw new NotInModel(`${f} of nothing: expected an element; null stands for none`)
    requireAcknowledgement(recorded)
    return outcome === 'fail' ? undefined : { f: 'insert', value: element(value) }
  }
  if (f === 'peek') {
    if (outcome !== 'ok') return undefined
    return result === null || result === undefined
      ? { f: 'empty', isPeek: true }
      : { f, value: element(result) }
  }
  if (!remove.includes(f))
    throw new NotInModel(`f ${JSON.stringify(f)}: expected ${insert[0]}, ${remove[0]} or peek`)
  if (outcome === 'info') return { f: 'take' }
  if (outcome === 'fail') return undefined
  return result === null || result === undefined
    ? { f: 'empty' }
    : { f: 'remove', value: element(result) }
}

/**
 * All operations on one element form a group, and a legal order stays legal without a group. Within it the
 * insertion causes the removal and the peeks. A removal also makes way for other elements and for finding nothing. A removal
 * of unknown outcome needs no cause, as it may never happen.
 */
const explains = (cause: CollectionOp, effect: CollectionOp): boolean => {
  if (effect.f === 'insert' || effect.f === 'take') return false
  if (cause.f === 'insert') return effect.f !== 'empty' && effect.value === cause.value
  return cause.f === 'take' || cause.f === 'remove'
}

const describeOperation = (op: CollectionOp, { inserted, removed }: Vocabulary): string => {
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
