/**
 * A sequential model: the object as it behaves if one client uses it at a time, as pure functions over immutable
 * states. Each model is one file in `checkers/models/`, named as on the command line.
 */
import type { Key } from './history/history.ts'
import type { Primitive } from './primitive.ts'

export { canonical, isComposite, type Primitive, primitive, show, tag } from './primitive.ts'

/** One operation as the history recorded it, before a model reads it. */
export interface Recorded {
  /** Who did it: the owner of a lock is a part of its state. */
  readonly process: number
  readonly f: string
  readonly key?: Key | undefined
  readonly value: unknown
  /** An operation that never completed is `info`. */
  readonly outcome: 'ok' | 'fail' | 'info'
  /** Value of the completion; undefined without one. */
  readonly result: unknown
  /** Whether the completion carries an error: then its value says nothing about the object. */
  readonly error: boolean
  /** When it was invoked and completed, ns. */
  readonly from?: number
  readonly to?: number
}

/** What may be chosen about a model. */
export interface Settings {
  /**
   * The state of the object of every key before the first operation, in the shape that its operations have:
   * the value of a register, the elements of a collection, a counter's number. Never written, or empty, unless given.
   */
  readonly initial?: unknown
  /**
   * Whether a compare-and-set that failed without an error tells that the value was another one
   * (`observe`, the default) or nothing at all (`drop`, as Jepsen has it).
   */
  readonly failedCas?: 'observe' | 'drop'
}

/** How a history of registers is read in columns; the choices are those of `Settings`. */
export interface RegisterSettings {
  readonly initial: Primitive
  /** What the register of a key begins with, where keys differ. */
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
  /** The same model with other settings. @throws NotInModel for an initial state that it does not have */
  configure?(settings: Settings): Model<S, O>
  /** The model of the object of one key, where keys begin in different states (`configured`). */
  ofKey?(key: Key | undefined): Model<S, O>
  /**
   * Reads one recorded operation; undefined leaves it out: it did not happen or tells nothing. An
   * operation of outcome `info` that is returned may take effect at any time after its invocation, or
   * never; every other one takes effect once, between its invocation and its completion.
   * @throws NotInModel
   */
  operation(recorded: Recorded): O | undefined
  /** The state after the operation, or undefined when the operation is not possible in this state. */
  step(state: S, op: O): S | undefined
  /**
   * True only for operations that change no state whatsoever: reads and observations. A write of the
   * value that is already there is not pure, for it would change another state.
   */
  pure(op: O): boolean
  /** Two states are equal exactly when their keys are. */
  stateKey(state: S): Primitive
  /** Operations with equal keys are the same operation: same effect, same conditions. */
  opKey(op: O): Primitive
  /**
   * Operations in different parts never influence each other, so a history is linearizable exactly
   * when each of its parts is (Herlihy and Wing's locality). Absent: there is one part.
   */
  partition?(op: O, key: Key | undefined): Key | undefined
  /**
   * Whether `cause` may be what makes `effect` possible, or gives it another effect. Where none of
   * the remaining operations is an effect of one that is taken out of a legal order, the order must
   * stay legal. With `installed` and `observed`, what installs a value may be the cause of what
   * observed it, and of pure operations that observed none, and of nothing else.
   * Absent: any operation may be the cause of any other.
   */
  explains?(cause: O, effect: O): boolean
  /**
   * Operations that may be taken out together, all that have one group: a legal order without them, and
   * without some of the indeterminate operations, stays legal. Undefined for an operation that has none.
   */
  group?(op: O): Primitive | undefined
  /**
   * The objects within a part that the operation concerns, or undefined for all that there are. Those that
   * no operation ties together are independent of each other and each begin as `init`.
   */
  touches?(op: O): readonly Primitive[] | undefined
  /** For states that grow until they are forgotten; lets the search look ahead to the next read. */
  readonly growing?: {
    /** Whether the state after it does not depend on the state before it. */
    forgets(op: O): boolean
    /** Whether operations that forget nothing can lead from the state to what the pure one saw. */
    leadsTo(state: S, read: O): boolean
  }
  /** The same question about a part in other words, of which fewer orders need to be tried; undefined where there is none. */
  reduced?(part: Part<O>): Reduced | undefined
  /**
   * Present exactly where every part is a register with read, write and compare-and-set: then the history
   * may be read in columns (`shared/registers/registers.ts`) instead of operation by operation.
   */
  readonly registers?: RegisterSettings
  /**
   * Present where the operations are `SetOp` (`models/set.ts`) or else `CollectionOp`: then a history in which
   * every element is inserted once may be decided without a search
   * (`strong-consistency/linearizable/collections/decide-part.ts`).
   */
  readonly collection?: 'set' | 'queue' | 'stack' | 'priority-queue'
  /** What the operation did, in the past tense: "read 7". */
  describe(op: O): string
  /** Why the operation is not possible in this state. If present, a proof begins with the operation that is wrong. */
  describeExpected?(state: S, op: O): string
  /** The value that it shows to have been there when it took effect, where there is one. */
  observed?(op: O): { readonly value: Primitive } | undefined
  /** The value that it left behind, where that does not depend on the state. */
  installed?(op: O): { readonly value: Primitive } | undefined
}

/** The operations of one object. Operations are numbered in the order of their invocations. */
export interface Part<O> {
  readonly key: Key | undefined
  readonly ops: readonly O[]
  /** Position of each operation's invocation in the history. */
  readonly start: Int32Array
  /** Position of its completion, or NEVER (shared/part.ts). */
  readonly end: Int32Array
  /** The operations that have an end, in the order of their ends. */
  readonly returns: Int32Array
}

/** A part in words of its own: the same operations, by their numbers. */
export interface Reduced<S = unknown, R = unknown> {
  readonly part: Part<R>
  readonly model: Model<S, R>
  /**
   * Present where only an order that is found is an answer: the operations without which it would always be one.
   * The part has an order only if these have one.
   */
  readonly certain?: readonly number[]
  /** The operations in an order that the first model allows, from one that this model allows. */
  readonly legalOrder: (order: readonly number[]) => number[]
}

/**
 * A model with the settings that somebody chose. `initials` are the states of single keys, by their names;
 * all other keys begin as `initial`. @throws NotInModel for what the model cannot be told
 */
export const configureModel = <S, O>(
  model: Model<S, O>,
  { initials, ...settings }: Settings & { readonly initials?: Readonly<Record<string, unknown>> },
): Model<S, O> => {
  if (model.configure === undefined)
    throw new NotInModel(`the model ${model.name} has nothing to choose`)
  const others = model.configure(settings)
  if (initials === undefined) return others
  const own = new Map<string, Model<S, O>>()
  for (const [key, initial] of Object.entries(initials))
    own.set(key, model.configure({ ...settings, initial }))
  const ofKey = (key: Key | undefined): Model<S, O> => own.get(String(key)) ?? others
  const { registers } = others
  const initialOf = (key: Key | undefined): Primitive => ofKey(key).registers!.initial
  return { ...others, ofKey, ...(registers && { registers: { ...registers, initialOf } }) }
}

export const getObjectModel = <S, O>(model: Model<S, O>, key: Key | undefined): Model<S, O> =>
  model.ofKey?.(key) ?? model

/** An operation that a model cannot read: an `f` it does not have, a value of the wrong shape. */
export class NotInModel extends Error {
  override readonly name = 'NotInModel'
}
