/**
 * Finds the longest linearizable prefix of a violating part and the operation that cannot follow it, as Knossos and
 * Porcupine report them.
 */
import type { Limits } from '../../core/checker.ts'
import type { History, Key } from '../../core/history/history.ts'
import { type Part, show } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'
import { createSearch, getFoundOrder, runSearch, type SearchProblem } from './problem.ts'

/** Operations are identified by the `index` of their invocations. */
export interface LongestPrefix {
  readonly key: Key | undefined
  /**
   * The linearized prefix: all operations that completed before `stuck`, and pending ones that had to take
   * effect.
   */
  readonly ops: readonly number[]
  /** How many operations precede `ops`, if the list was shortened. */
  readonly before?: number
  /** The model's state after each of the last operations in `ops`, at most 100 states. */
  readonly states: readonly string[]
  /** The first operation whose completion makes the history nonlinearizable. */
  readonly stuck: number
  /** Operations invoked before the completion of `stuck` that are not in `ops`, `stuck` included. */
  readonly pending: readonly number[]
}

const MAX_STATES = 100

export const findLongestPrefix = <S, O>(
  history: History,
  problem: SearchProblem<S, O>,
  limits: Limits,
): LongestPrefix => {
  const { part } = problem
  const { order, stuck } = findLongestOrder(problem, limits)
  const toIndex = (number: number): number => history.columns.index[part.start[number]!]!
  const done = new Set(order)
  const pending: number[] = []
  part.start.forEach((start, number) => {
    if (start < part.end[stuck]! && !done.has(number)) pending.push(number)
  })
  return {
    key: part.key,
    ops: order.map(toIndex),
    states: showStates(problem, order),
    stuck: toIndex(stuck),
    pending: pending.map(toIndex),
  }
}

/**
 * Returns the longest prefix and the operation that cannot follow it, as operation numbers.
 * @throws LimitExceededError
 */
export const findLongestOrder = <S, O>(
  problem: SearchProblem<S, O>,
  limits: Limits,
): { readonly order: readonly number[]; readonly stuck: number } => {
  let end = searchToEnd(problem, limits).deepest
  let prefix = searchToEnd(cutBeforeReturn(problem, end), limits)
  // The search looks ahead to the next read, so `deepest` may lie beyond the first impossible completion. Cut again
  // until the prefix is linearizable.
  while (!prefix.found) {
    end = prefix.deepest
    prefix = searchToEnd(cutBeforeReturn(problem, end), limits)
  }
  return { order: prefix.order, stuck: problem.part.returns[end]! }
}

/** Truncates the operations just before completion number `end`. Operations that complete later become pending. */
const cutBeforeReturn = <S, O>(problem: SearchProblem<S, O>, end: number): SearchProblem<S, O> => {
  const { part, classes } = problem
  const returns = part.returns.subarray(0, end)
  const at = part.end[part.returns[end]!]!
  const firstLater = part.start.findIndex((start) => start > at)
  const length = firstLater < 0 ? part.start.length : firstLater
  const known = part.end.subarray(0, length).map((one) => (one < at ? one : NEVER))
  const prefix: Part<O> = {
    key: part.key,
    ops: part.ops.slice(0, length),
    returns,
    start: part.start.subarray(0, length),
    end: known,
  }
  return { ...problem, part: prefix, classes: { ...classes, of: classes.of.subarray(0, length) } }
}

interface SearchedProblem {
  readonly found: boolean
  readonly order: readonly number[]
  readonly deepest: number
}

export const searchToEnd = <S, O>(problem: SearchProblem<S, O>, limits: Limits): SearchedProblem => {
  const search = createSearch(problem)
  const found = runSearch(search, limits) === 'linearizable'
  return { found, order: found ? getFoundOrder(problem, search) : [], deepest: search.deepest }
}

const showStates = <S, O>({ part, model }: SearchProblem<S, O>, order: readonly number[]): string[] => {
  const texts: string[] = []
  let state = model.init
  order.forEach((number, at) => {
    state = model.step(state, part.ops[number]!) ?? state
    if (at >= order.length - MAX_STATES) texts.push(show(model.stateKey(state)))
  })
  return texts
}
