/**
 * A user's model: an initial state and a step function. `adaptModel` turns it into the model that the checkers need. It
 * gives each step fresh copies, so a step may change its state in place.
 */
import type { Key } from '../../checkers/core/history/history.ts'
import {
  copyValue,
  formatValue,
  fromRecordable,
  type JsValue,
  UncomparableValue,
} from '../../checkers/core/js-values.ts'
import type { Model as CheckerModel, RecordedOperation } from '../../checkers/core/model.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { formatDidYouMean } from '../base/suggestion.ts'
import { copyPlainData, equalsPlainData, isPlainData } from './plain-data.ts'

/** A call as a model sees it. */
export interface ModelCall<F extends string = string, Value = unknown, Result = unknown> {
  /** The name of the operation. */
  readonly f: F
  /** The argument; a list if there are several, undefined if there is none. */
  readonly value: Value
  readonly key?: Key
  /** What the call returned. Most models ignore it and return the expected result instead. */
  readonly result: Result | undefined
  /** False if the call has no known outcome. Then `result` is undefined, and the model's result is not compared. */
  readonly hasResult: boolean
}

/** The state after a call, and what the call must return. Without `result`, it must return nothing. */
export interface Step<State> {
  readonly state: State
  readonly result?: unknown
}

/** The sequential specification of an object. Only `init` and `step` are required. */
export interface Model<State = unknown, Call extends ModelCall = ModelCall> {
  /** The state before the first call. */
  readonly init: State
  /**
   * Applies a call to a state. Returns `false` if the call cannot complete in that state, like `acquire` of a held
   * lock. The checker tries many orders, so `step` must be deterministic and must not throw. It may change the state in
   * place.
   */
  step(state: NoInfer<State>, call: Call): Step<NoInfer<State>> | false
  /** Hint: operations that never change the state. The search gets faster, and proofs get shorter. */
  readonly readOnly?: readonly string[]
  /**
   * Hint: calls with different keys use independent objects, each starting from `init`. The search gets much faster.
   */
  partition?(call: Call): Key | undefined
  /**
   * Hint: states with equal keys must behave the same. With it, states are not copied, so `step` must not change them
   * in place.
   */
  stateKey?(state: NoInfer<State>): string | number
}

/**
 * The result recorded for a call that blocked forever. The model accepts it only in a state where `step` returns false.
 */
export const BLOCKED: JsValue = { $js: 'never returned' }

interface Operation {
  readonly recorded: RecordedOperation
  /** The call as text, such as `deposit(5)`. */
  readonly call: string
  /** The text of the result; undefined if the outcome is unknown. */
  readonly result: string | undefined
  /** The argument. Set at the first step. */
  plain?: PlainCopy
}

/** A copy that the model never sees, or null for a value that is not plain data. */
type PlainCopy = { readonly copy: unknown } | null

const toPlainCopy = (value: unknown): PlainCopy => (isPlainData(value) ? { copy: copyPlainData(value) } : null)

interface KeyedState {
  readonly value: unknown
  readonly key: string
  /** The value. Set at the first step from this state. */
  plain?: PlainCopy
}

export interface AdaptOptions {
  /** The prefix of error messages: the model's file. */
  readonly place?: string
  /**
   * Set for history files: null counts as undefined, and a call may echo its argument as its result, as Jepsen's writes
   * do.
   */
  readonly isForFiles?: boolean
}

/**
 * Converts a user's model to the model interface of the checkers.
 * @throws UsageError if the model is malformed, or later if its `step` misbehaves
 */
export const adaptModel = (given: unknown, options: AdaptOptions = {}): CheckerModel => {
  const stepper = new Stepper(given, options)
  const { model } = stepper
  const readOnly = new Set(model.readOnly)
  const pure = (op: Operation): boolean => readOnly.has(op.recorded.f) || op.result === BLOCKED.$js
  const adapted: CheckerModel<KeyedState, Operation> = {
    name: options.place ?? 'of the test',
    summary: "a user's model",
    init: stepper.guard('init', () => stepper.withKey(copyValue(model.init))),
    operation: (recorded) => {
      if (recorded.outcome === 'fail') return undefined
      const result = recorded.outcome === 'ok' ? stepper.format(recorded.result) : undefined
      return { recorded, call: formatCall(recorded), result }
    },
    step: (state, op) => {
      const step = stepper.step(state, op)
      if (op.result === BLOCKED.$js) return step === false ? state : undefined
      if (step === false || !step.isAsRecorded) return undefined
      const after = stepper.guard(step.what, () => stepper.advance(state, step.state))
      if (pure(op) && after.key !== state.key)
        throw stepper.refuse(`readOnly lists ${op.recorded.f}, but ${op.call} changed the state`)
      return after
    },
    pure,
    stateKey: ({ key }) => key,
    opKey: ({ recorded, result }) =>
      JSON.stringify([
        recorded.f,
        recorded.key,
        stepper.guard(`the argument of ${recorded.f}`, () => formatValue(fromRecordable(recorded.value), 'kept')),
        result ?? null,
      ]),
    ...(model.partition && { partition: (op) => stepper.partition(op) }),
    describe: ({ call, result }) => `called ${call}${describeResult(result)}`,
    describeExpected: (state, op) => {
      const step = stepper.step(state, op)
      const where = `in the state ${truncateText(state.key)}, the model`
      if (step === false) return `${where} does not allow ${op.call}`
      if (op.result === BLOCKED.$js) return `${where} lets ${op.call} return`
      const expected = step.expected === 'undefined' ? 'no result' : truncateText(step.expected)
      // The description of a call leaves out a result of null, which here is the wrong one.
      const got = op.result === 'undefined' ? `, which returned ${options.isForFiles ? 'null' : 'nothing'}` : ''
      return `${where} expects ${expected} from ${op.call}${got}`
    },
  }
  return adapted as CheckerModel
}

/** Formats a call as `deposit(5)`, or as `write(x, 5)` if it has a key. */
export const formatCall = ({ f, key, value }: Pick<RecordedOperation, 'f' | 'key' | 'value'>): string => {
  const texts = [key, value == null ? undefined : truncateText(formatValue(value))]
  return `${f}(${texts.filter((text) => text !== undefined).join(', ')})`
}

const describeResult = (result: string | undefined): string => {
  if (result === BLOCKED.$js) return ', which never returned, and still waited'
  return result === undefined || result === 'undefined' ? '' : ` and got ${truncateText(result)}`
}

export const truncateText = (text: string): string =>
  text.length <= 100 ? text : `${text.slice(0, 70)}…${text.slice(-26)}`

const MEMBERS = ['init', 'step', 'readOnly', 'partition', 'stateKey']

/** Calls the user's functions, and turns their mistakes into errors that name the call. */
class Stepper {
  readonly model: Model

  constructor(
    given: unknown,
    private readonly options: AdaptOptions,
  ) {
    const model = (given ?? {}) as Model
    if (typeof model.step !== 'function' || !('init' in model))
      throw this.refuse('expected { init, step }: an initial state and a step function')
    const unknown = Object.keys(model).find((name) => !MEMBERS.includes(name))
    if (unknown !== undefined) throw this.refuse(`unknown member ${unknown}${formatDidYouMean(unknown, MEMBERS)}`)
    if (model.readOnly !== undefined && !Array.isArray(model.readOnly))
      throw this.refuse('readOnly: expected a list of names of operations')
    this.model = model
  }

  step(state: KeyedState, op: Operation) {
    const what = (): string => `step of ${op.call} in the state ${truncateText(state.key)}`
    return this.guard(what, () => {
      const step = this.model.step(this.lend(state), toCall(op))
      // Detect a step that mutated the original state. That can happen if the state has parts that cannot be copied.
      if (this.advance(state, state.value).key !== state.key)
        throw new Error('it changed a state in place that cannot be copied; return a new state')
      if (step === false) return false
      requireStep(step)
      const expected = this.format(step.result)
      const isEcho = this.options.isForFiles && !('result' in step) && op.result === this.format(op.recorded.value)
      const isAsRecorded = op.result === undefined || op.result === expected || isEcho
      return { state: step.state, expected, isAsRecorded, what }
    })
  }

  /** The value that a step gets, and may change unless the model has a `stateKey`. */
  private lend(state: KeyedState): unknown {
    if (this.model.stateKey) return state.value
    if (state.plain === undefined) state.plain = toPlainCopy(state.value)
    return state.plain ? copyPlainData(state.value) : copyValue(state.value)
  }

  /** The state with this value. Comparing it with the previous state is much cheaper than making its key. */
  advance(previous: KeyedState, value: unknown): KeyedState {
    return previous.plain && equalsPlainData(value, previous.plain.copy) ? previous : this.withKey(value)
  }

  partition(op: Operation): Key {
    return this.guard(`partition of ${op.call}`, () => {
      const key = this.model.partition!(toCall(op))
      if (typeof key === 'string' || typeof key === 'number') return key
      throw new Error(`it returned ${formatValue(key)}, expected a text or a number for every call`)
    })
  }

  /**
   * Pairs a state with the key by which states are compared. The key preserves entry order, which matters for models
   * such as an LRU cache.
   */
  withKey(value: unknown): KeyedState {
    const key = this.model.stateKey ? this.model.stateKey(value) : value
    return { value, key: formatValue(key, 'kept') }
  }

  format(result: unknown): string {
    return formatValue(this.options.isForFiles ? (result ?? undefined) : result)
  }

  guard<T>(what: string | (() => string), work: () => T): T {
    try {
      return work()
    } catch (error) {
      const isState = error instanceof UncomparableValue && what === 'init'
      const hint = isState ? ', or give the model a stateKey' : ''
      throw this.refuse(`${typeof what === 'string' ? what : what()}: ${messageOf(error)}${hint}`, error)
    }
  }

  refuse(problem: string, cause?: unknown): UsageError {
    return new UsageError(`${this.options.place ?? 'model'}: ${problem}`, { cause })
  }
}

const toCall = (op: Operation) => {
  const { f, key, value, result } = op.recorded
  const hasResult = op.result !== undefined && op.result !== BLOCKED.$js
  if (op.plain === undefined) op.plain = toPlainCopy(fromRecordable(value))
  const call = {
    f,
    value: op.plain ? copyPlainData(op.plain.copy) : fromRecordable(value),
    ...(key === undefined ? {} : { key }),
    hasResult,
  }
  if (!hasResult || typeof result !== 'object') return Object.assign(call, { result: hasResult ? result : undefined })
  // This result is decoded only if the model reads it, because some results in history files exist only as text.
  const lazy = { enumerable: true, configurable: true, get: () => fromRecordable(result) }
  return Object.defineProperty(call, 'result', lazy) as ModelCall
}

const requireStep = (step: unknown): void => {
  if (typeof (step as Partial<Promise<unknown>> | undefined)?.then === 'function')
    throw new Error('it returned a promise; a step must not be async')
  const names = typeof step === 'object' && step !== null ? Object.keys(step) : []
  if (names.includes('state') && names.every((name) => name === 'state' || name === 'result')) return
  throw new Error(`it returned ${truncateText(formatValue(step))}, expected { state, result } or false`)
}
