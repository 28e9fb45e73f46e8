/**
 * For tests: histories written as one line an event, random small histories, and the definition of
 * linearizability carried out literally, to compare the search with.
 */
import fc from 'fast-check'
import {
  type EventInput,
  History,
  INVOKE,
  type Key,
  type Operation,
  type OpType,
} from '../core/history/history.ts'
import { configureModel, getObjectModel, type Model } from '../core/model.ts'
import { restrictHistory } from '../shared/minimize.ts'
import { type Drawn, play } from './interleavings.ts'

/**
 * A history from lines `PROCESS TYPE F[@KEY] [VALUE] [!ERROR]`, the value as JSON: `0 invoke write@x 1`.
 */
export const lines = (...text: readonly string[]): History =>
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

/** The events of some operations alone, named by the indexes of their invocations. */
export const only = (history: History, ops: readonly number[]): History => {
  const positions = [...history.columns.index.keys()].filter(
    (at) => history.columns.type[at] === INVOKE && ops.includes(history.columns.index[at]!),
  )
  return restrictHistory(history, positions).history
}

/** One operation of a history as a model reads it. */
export const readBy = <S, O>(
  model: Model<S, O>,
  { invoke, completion, outcome }: Operation,
): O | undefined =>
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
 * Whether some order of the operations respects real time and is allowed by the model: by trying all
 * of them, from the definition alone. For at most about 8 operations.
 */
export const bruteForce = <S, O>(history: History, model: Model<S, O>): boolean => {
  const byKey = new Map<unknown, Operation[]>()
  for (const operation of history.operations())
    byKey.set(operation.invoke.key, [...(byKey.get(operation.invoke.key) ?? []), operation])
  return [...byKey].every(([key, operations]) => {
    const todo = operations.flatMap(({ invoke, completion, outcome }) => {
      const op = readBy(model, { invoke, completion, outcome })
      const end = outcome === 'info' ? Number.POSITIVE_INFINITY : completion!.index
      return op === undefined ? [] : [{ op, start: invoke.index, end }]
    })
    const object = getObjectModel(model, key as Key | undefined)
    return someOrder(object.init, todo, object.step)
  })
}

/** Whether the operations can take effect in some order, each between its start and its end or, without an end, never. */
export const someOrder = <S, O>(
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
    return after !== undefined && someOrder(after, rest, step)
  })
}

/** How operations of one data type are drawn, and what one that works right would answer. */
export interface Subject<S> {
  readonly model: Model
  readonly initial: S
  /** Another state to begin in, and the same as `Settings.initial` has it. */
  readonly begun?: readonly [state: S, initial: unknown]
  readonly call: fc.Arbitrary<Drawn>
  /** The state after the call, and how it completes. */
  readonly perform: (
    state: S,
    call: Drawn,
  ) => { readonly state: S; readonly type: 'ok' | 'fail'; readonly value: unknown }
  /** A wrong answer to the call. */
  readonly wrong: (call: Drawn, pick: number, type: 'ok' | 'fail') => unknown
}

/** The subject, or the same where one key begins in another state. */
export const beginnings = <S>(subject: Subject<S>): fc.Arbitrary<Subject<S>> => {
  const { model, begun } = subject
  if (begun === undefined) return fc.constant(subject)
  const initials = { x: begun[1] }
  return fc.constantFrom(subject, { ...subject, model: configureModel(model, { initials }) })
}

/**
 * Random histories of up to `most` operations of three threads on one or two keys. An operation takes
 * effect at its invocation or its completion on a right object, so most histories are linearizable;
 * some answers are then made wrong, and some outcomes unknown.
 */
export const randomHistories = <S>(subject: Subject<S>, most: number): fc.Arbitrary<History> =>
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
      { minLength: 1, maxLength: most * 2 },
    )
    .map((steps) => {
      const { initial, begun, model, perform, wrong } = subject
      const states = new Map<string, S>()
      if (begun !== undefined && model.ofKey !== undefined) states.set('x', begun[0])
      const events = play(steps, {
        threads: 3,
        most,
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
