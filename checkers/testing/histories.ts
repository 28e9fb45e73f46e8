/**
 * Test helpers: a notation with one event per line, small random histories, and a brute-force oracle for
 * linearizability.
 */
import * as fc from 'fast-check'
import { type EventInput, History, INVOKE, type Key, type Operation, type OpType } from '../core/history/history.ts'
import { configureModel, getObjectModel, type Model } from '../core/model.ts'
import { restrictHistory } from '../shared/minimize.ts'
import { type GeneratedCall, interleave } from './interleavings.ts'

/** Parses lines of the form `PROCESS TYPE F[@KEY] [VALUE] [!ERROR]`, where VALUE is JSON: `0 invoke write@x 1`. */
export const parseHistoryLines = (...text: readonly string[]): History =>
  History.from(
    text.map((line): EventInput => {
      const [, process, type, f, key, value, error] =
        /^(\d+) (\w+) ([\w-]+)(?:@(\S+))?(?: ([^!]+?))?(?: ?!(.*))?$/.exec(line)!
      return {
        process: Number(process),
        type: type as OpType,
        f: f!,
        value: value === undefined ? null : (JSON.parse(value) as unknown),
        ...(key === undefined ? {} : { key }),
        ...(error === undefined ? {} : { error }),
      }
    }),
  )

/** The invocation and the completion of a successful operation. */
export const okEvents = (process: number, f: string, value: unknown, result = value): EventInput[] => [
  { process, type: 'invoke', f, value },
  { process, type: 'ok', f, value: result },
]

/** Restricts a history to the given operations, which are identified by their invocation indexes. */
export const restrictToOperations = (history: History, ops: readonly number[]): History => {
  const positions = [...history.columns.index.keys()].filter(
    (at) => history.columns.type[at] === INVOKE && ops.includes(history.columns.index[at]!),
  )
  return restrictHistory(history, positions).history
}

/** Converts an operation of a history into the model's representation. */
export const toModelOperation = <S, O>(model: Model<S, O>, { invoke, completion, outcome }: Operation): O | undefined =>
  model.operation({
    process: invoke.process as number,
    f: invoke.f,
    value: invoke.value,
    outcome,
    result: completion?.value,
    error: completion?.error !== undefined,
    from: invoke.time,
    ...(completion === undefined ? {} : { to: completion.time }),
  })

/**
 * Decides linearizability (Herlihy and Wing 1990) by brute force: for each key, tries every order of the operations
 * that respects real time, until the model accepts one. For example, if a write of 1 completes before a read begins,
 * there is only one order, so the read must return 1. Tries up to n! orders, which is practical up to about 8
 * operations.
 */
export const bruteForceLinearizable = <S, O>(history: History, model: Model<S, O>): boolean => {
  const byKey = new Map<unknown, Operation[]>()
  for (const operation of history.operations())
    byKey.set(operation.invoke.key, [...(byKey.get(operation.invoke.key) ?? []), operation])
  return [...byKey].every(([key, operations]) => {
    const todo = operations.flatMap(({ invoke, completion, outcome }) => {
      const op = toModelOperation(model, { invoke, completion, outcome })
      const end = outcome === 'info' ? Number.POSITIVE_INFINITY : completion!.index
      return op === undefined ? [] : [{ op, start: invoke.index, end }]
    })
    const object = getObjectModel(model, key as Key | undefined)
    return hasLinearization(object.init, todo, object.step)
  })
}

/**
 * Searches for an order of the operations that `step` accepts and that respects their start and end times. An operation
 * with an infinite end is indeterminate, and may be left out.
 */
export const hasLinearization = <S, O>(
  state: S,
  todo: readonly { readonly op: O; readonly start: number; readonly end: number }[],
  step: (state: S, op: O) => S | undefined,
): boolean => {
  const firstEnd = Math.min(...todo.map(({ end }) => end))
  if (firstEnd === Number.POSITIVE_INFINITY) return true
  return todo.some((next) => {
    if (next.start > firstEnd) return false
    const after = step(state, next.op)
    const rest = todo.filter((other) => other !== next)
    return after !== undefined && hasLinearization(after, rest, step)
  })
}

/** A data type under test: a generator of operations, and a correct implementation. */
export interface TestedDataType<S> {
  readonly model: Model
  readonly initial: S
  /**
   * An alternative initial state, in two forms: for the implementation, and for the model's `ModelSettings.initial`.
   */
  readonly otherInitial?: readonly [state: S, initial: unknown]
  readonly call: fc.Arbitrary<GeneratedCall>
  /** Returns the state after the call, and the call's completion. */
  readonly perform: (
    state: S,
    call: GeneratedCall,
  ) => { readonly state: S; readonly type: 'ok' | 'fail'; readonly value: unknown }
  /** Returns a random, probably wrong, result for the call. `pick` is a random number that selects the result. */
  readonly wrong: (call: GeneratedCall, pick: number, type: 'ok' | 'fail') => unknown
}

/** Generates either the subject itself, or a variant in which key x starts in the alternative initial state. */
export const withInitialStates = <S>(subject: TestedDataType<S>): fc.Arbitrary<TestedDataType<S>> => {
  const { model, otherInitial } = subject
  if (otherInitial === undefined) return fc.constant(subject)
  const initials = { x: otherInitial[1] }
  return fc.constantFrom(subject, { ...subject, model: configureModel(model, { initials }) })
}

/**
 * Random histories of up to `maxOperations` operations by three threads on one or two keys. Each operation is applied
 * to a correct object at its invocation or its completion, so most histories are linearizable. Some results are then
 * corrupted, and some operations become indeterminate.
 */
export const randomHistories = <S>(subject: TestedDataType<S>, maxOperations: number): fc.Arbitrary<History> =>
  fc
    .array(
      fc.record({
        thread: fc.nat(2),
        call: subject.call,
        key: fc.nat(4),
        early: fc.boolean(),
        fate: fc.nat(19),
        pick: fc.nat(100),
      }),
      { minLength: 1, maxLength: maxOperations * 2 },
    )
    .map((steps) => {
      const { initial, otherInitial, model, perform, wrong } = subject
      const states = new Map<string, S>()
      if (otherInitial !== undefined && model.ofKey !== undefined) states.set('x', otherInitial[0])
      const events = interleave(steps, {
        threads: 3,
        maxOperations,
        invoke: ({ key, call }) => ({ ...call, key: key === 0 ? 'y' : 'x' }),
        perform: (call) => {
          const result = perform(states.get(call.key) ?? initial, call)
          states.set(call.key, result.state)
          return result
        },
        complete: ({ fate, pick }, { call, early, effect }) => {
          if (fate < 2) effect()
          if (fate === 3 && !early) return { type: 'fail', value: call.value, error: 'refused' }
          if (fate < 4) return { type: 'info', value: call.value, error: 'timeout' }
          const { type, value } = effect()
          return { type, value: fate < 8 ? wrong(call, pick, type) : value }
        },
      })
      return History.from(events)
    })
