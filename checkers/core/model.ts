/**
 * Sequential models, as in Knossos and Porcupine. A model specifies how an object behaves if one client uses it at a
 * time, with pure functions over immutable states. Each model is one file in `checkers/models/`, named as on the
 * command line.
 */
import type { Key } from './history/history.ts'
import type { Primitive } from './primitive.ts'

export { canonical, isComposite, type Primitive, primitive, show, tag } from './primitive.ts'

/** One operation as the history recorded it. `Model.operation` parses it into the model's own operation type. */
export interface RecordedOperation {
  /** The process that invoked the operation. Lock models use it as the owner. */
  readonly process: number
  readonly f: string
  readonly key?: Key | undefined
  readonly value: unknown
  /** An operation that never completed is `info`. */
  readonly outcome: 'ok' | 'fail' | 'info'
  /** Value of the completion; undefined without one. */
  readonly result: unknown
  /** Whether the completion has an error. If so, its value says nothing about the object. */
  readonly error: boolean
  /** The times of the invocation and of the completion, in ns. */
  readonly from?: number
  readonly to?: number
}

/** The options of a model. */
export interface ModelSettings {
  /**
   * The initial state of every key, in the form that operations use: a register's value, a collection's elements, a
   * counter's number. By default, an object is unwritten or empty.
   */
  readonly initial?: unknown
  /**
   * How to interpret a compare-and-set that failed without an error. With `observe` (the default), it shows that the
   * register held a different value. With `drop` it is ignored, as in Jepsen.
   */
  readonly failedCas?: 'observe' | 'drop'
}

/** The `ModelSettings` of a register model, in the form that `shared/registers/registers.ts` needs. */
export interface RegisterSettings {
  readonly initial: Primitive
  /** The initial value of a key, if keys have different ones. */
  readonly initialOf?: (key: Key | undefined) => Primitive
  readonly failedCas: 'observe' | 'drop'
  /** Whether compare-and-set is an operation of the model. */
  readonly cas: boolean
}

/**
 * A sequential model with states `S` and operations `O`. All functions are pure; states and operations
 * are never changed in place.
 */
export interface Model<S = unknown, O = unknown> {
  readonly name: string
  /** One line for `schism list`. */
  readonly summary: string
  readonly init: S
  /** Returns the model with other settings. @throws UnsupportedOperationError for an invalid initial state */
  configure?(settings: ModelSettings): Model<S, O>
  /** The model for one key, if keys have different initial states. Set by `configureModel`. */
  ofKey?(key: Key | undefined): Model<S, O>
  /**
   * Parses a recorded operation. Returns undefined to drop an operation that did not take effect or observed nothing.
   * An `info` operation that is kept may take effect at any time after its invocation, or never. Every other operation
   * takes effect once, between its invocation and its completion.
   * @throws UnsupportedOperationError
   */
  operation(recorded: RecordedOperation): O | undefined
  /** The state after the operation, or undefined when the operation is not possible in this state. */
  step(state: S, op: O): S | undefined
  /**
   * Whether the operation is read-only in every state. A write of the current value is not pure, because it would
   * change a different state.
   */
  pure(op: O): boolean
  /** Returns a primitive that identifies the state: two states are equal exactly when their keys are. */
  stateKey(state: S): Primitive
  /**
   * Returns a primitive that identifies the operation. Operations with equal keys must behave identically in every
   * state.
   */
  opKey(op: O): Primitive
  /**
   * Returns the key of the independent object that the operation applies to. A history is linearizable exactly when the
   * subhistory of each object is (Herlihy and Wing's locality). By default, there is one object.
   */
  partition?(op: O, key: Key | undefined): Key | undefined
  /**
   * Whether `effect` may depend on `cause`: `cause` may enable it or change what it does. Removing an operation from a
   * legal order must leave a legal order if no remaining operation depends on it.
   *
   * In a model with `installed` and `observed`, an operation that installs a value may explain only operations that
   * observed that value, and pure operations that observed no value. By default, any operation may depend on any other.
   */
  explains?(cause: O, effect: O): boolean
  /**
   * Assigns the operation to a group, such as all operations on one queue element. Minimization drops a group at once,
   * so a legal order must stay legal when a whole group is removed, possibly along with some indeterminate operations.
   */
  group?(op: O): Primitive | undefined
  /**
   * Lists the items that the operation accesses, such as registers or set elements; undefined means all items. Items
   * that no operation connects are checked separately, each starting from `init`.
   */
  touches?(op: O): readonly Primitive[] | undefined
  /**
   * Present if the state grows by appends until it is overwritten. The search uses it to prune states that cannot lead
   * to the next read.
   */
  readonly growing?: {
    /** Whether the operation overwrites the state, so that the new state does not depend on the old one. */
    overwrites(op: O): boolean
    /** Whether appends alone can turn `state` into the value that `read` returned. */
    leadsTo(state: S, read: O): boolean
  }
  /** Returns an equivalent problem with a smaller search space, if there is one. */
  reduced?(part: Part<O>): ReducedProblem | undefined
  /**
   * Present if and only if every part is a register with read, write and compare-and-set. The history can then be read
   * in columns (`shared/registers/registers.ts`) instead of operation by operation.
   */
  readonly registers?: RegisterSettings
  /**
   * Present if the operations are `SetOp` (`models/set.ts`) or `CollectionOp`. A history that inserts each element only
   * once may then be decided without a search (`strong-consistency/linearizable/collections/decide-part.ts`).
   */
  readonly collection?: 'set' | 'queue' | 'stack' | 'priority-queue'
  /** What the operation did, in the past tense: "read 7". */
  describe(op: O): string
  /** Why the operation is not possible in this state. If present, a proof begins with the operation that is wrong. */
  describeExpected?(state: S, op: O): string
  /** The value that the operation observed when it took effect, if any. */
  observed?(op: O): { readonly value: Primitive } | undefined
  /** The value that the operation wrote, if that value does not depend on the previous state. */
  installed?(op: O): { readonly value: Primitive } | undefined
}

/** The operations on one independent object, usually one key. They are numbered in the order of their invocations. */
export interface Part<O> {
  readonly key: Key | undefined
  readonly ops: readonly O[]
  /** Position of each operation's invocation in the history. */
  readonly start: Int32Array
  /** Position of each operation's completion in the history, or NEVER if its outcome is unknown. */
  readonly end: Int32Array
  /** The numbers of the completed operations, in completion order. */
  readonly returns: Int32Array
}

/** One object's operations, translated for a model with a smaller search space. The operations keep their numbers. */
export interface ReducedProblem<S = unknown, R = unknown> {
  readonly part: Part<R>
  readonly model: Model<S, R>
  /**
   * Present if the reduction is incomplete: a linearization of the reduced problem is valid, but finding none proves
   * nothing. Lists the operations for which the reduction is complete. If they alone are not linearizable, the original
   * is not either.
   */
  readonly certain?: readonly number[]
  /** Converts a legal order of the reduced model into a legal order of the original model. */
  readonly legalOrder: (order: readonly number[]) => number[]
}

/**
 * Applies the user's settings to a model. `initials` has the initial states of single keys; all other keys start as
 * `initial`.
 * @throws UnsupportedOperationError if the model does not support the settings
 */
export const configureModel = <S, O>(
  model: Model<S, O>,
  { initials, ...settings }: ModelSettings & { readonly initials?: Readonly<Record<string, unknown>> },
): Model<S, O> => {
  if (model.configure === undefined)
    throw new UnsupportedOperationError(`the model ${model.name} has nothing to choose`)
  const others = model.configure(settings)
  if (initials === undefined) return others
  const own = new Map<string, Model<S, O>>()
  for (const [key, initial] of Object.entries(initials)) own.set(key, model.configure({ ...settings, initial }))
  const ofKey = (key: Key | undefined): Model<S, O> => own.get(String(key)) ?? others
  const { registers } = others
  const initialOf = (key: Key | undefined): Primitive => ofKey(key).registers!.initial
  return { ...others, ofKey, ...(registers && { registers: { ...registers, initialOf } }) }
}

/** Returns the model with the initial state that was configured for this key. */
export const getObjectModel = <S, O>(model: Model<S, O>, key: Key | undefined): Model<S, O> =>
  model.ofKey?.(key) ?? model

/** Thrown when a model cannot parse an operation: its `f` is unknown, or its value has the wrong shape. */
export class UnsupportedOperationError extends Error {
  override readonly name = 'UnsupportedOperationError'
}

/** Thrown for an answer of the system that an invariant cannot judge. The system or the test has a mistake. */
export class UnexpectedAnswerError extends UnsupportedOperationError {}
