/** Invariants that are a condition on the answer to a query: it holds always, or once the system has settled. */

import type { Anomaly, Checker, Verdict } from '../../core/checker.ts'
import type { History, Operation } from '../../core/history/history.ts'
import { fieldsOf } from '../../core/js-values.ts'
import { pickMistake } from '../../core/mistakes.ts'
import { UnexpectedAnswerError, UnsupportedOperationError } from '../../core/model.ts'
import { situationFromStat } from '../../core/rule.ts'
import { defineChecker, makeVerdict, type UnknownReason } from '../../shared/define-checker.ts'
import { formatTime, pluralize } from '../../shared/format.ts'
import {
  type ActionCall,
  asInvariant,
  explainNoAnswer,
  findFailedAssertion,
  listCallsSeenBy,
  listOperations,
  QUERY_MISTAKE,
  quoteValue,
  toActionCall,
} from './calls.ts'
import { type FinalAnswers, judgeEachReplica, measureHeldMs, STABLE_MS } from './settling.ts'

/** What a condition knows beside the answer. */
export interface CheckContext {
  /** The input of the call, if the condition is about the results of an action. */
  readonly input: unknown
  /**
   * All calls of actions that began before the answer came. A call that overlapped the query has the outcome `unknown`.
   */
  readonly calls: readonly ActionCall[]
}

/**
 * Returns why an answer is wrong, or undefined if it is right.
 * @param operation the `index` of the call
 * @throws UnexpectedAnswerError if it cannot tell
 */
export type Condition = (value: unknown, context: CheckContext, operation?: number) => string | undefined

/** The invariant that a checker judges, and the test around it. */
export interface InvariantContext {
  readonly name: string
  /** The names of all actions. */
  readonly actions: readonly string[]
  /** Those that may change something. */
  readonly writers: readonly string[]
  /** How long a wrong answer must stay the same at the end of a run before it is a violation, ms. */
  readonly settleMs: number
  /** A wrong answer this long after the last fault is a violation even if it still changes, ms. */
  readonly deadlineMs?: number | undefined
}

export const judgeAnswer = (
  condition: Condition,
  query: Operation,
  actions: readonly Operation[],
): string | undefined => {
  const { value } = query.completion!
  const mistake = fieldsOf(value)[QUERY_MISTAKE]
  if (mistake !== undefined) throw new UnexpectedAnswerError(`its query threw: ${mistake}`)
  const context = {
    input: query.invoke.value,
    // Most conditions ignore the calls, and listing them for each query takes quadratic time.
    get calls() {
      return listCallsSeenBy(query, actions)
    },
  }
  return findFailedAssertion(value) ?? condition(value, context, query.invoke.index)
}

/** An answer that cannot be judged is not right, but a later one may be. */
export const isRightAnswer = (...args: Parameters<typeof judgeAnswer>): boolean => {
  try {
    return judgeAnswer(...args) === undefined
  } catch (error) {
    if (error instanceof UnexpectedAnswerError) return false
    throw error
  }
}

export const ANSWERS_AFTER_ACTION = situationFromStat('tested', 'an answer after an action had succeeded')

/** Counts the answers that can show the effect of an action. */
export const countAnswersAfterAction = (answers: readonly Operation[], actions: readonly Operation[]): number => {
  const first = actions.find(({ outcome }) => outcome === 'ok')?.invoke.index ?? Infinity
  return answers.filter(({ completion }) => completion!.index > first).length
}

/**
 * Lists the successful calls of a query or an action.
 * @throws UnsupportedOperationError if it was called and never succeeded
 */
export const listSuccessfulCalls = (history: History, source: string): readonly Operation[] => {
  const queries = listOperations(history, [source])
  const answers = queries.filter(({ outcome }) => outcome === 'ok')
  if (answers.length > 0 || queries.length === 0) return answers
  throw new UnsupportedOperationError(explainNoAnswer(`"${source}"`, queries))
}

/** A proof names at most this many calls beside the wrong answer. */
const MAX_SUSPECTS = 12

/**
 * The proof of the first wrong answer: that answer, the right one before it, and the writes that may have come between
 * them.
 */
export const proveFirstWrong = (
  history: History,
  { writers }: InvariantContext,
  answers: readonly Operation[],
  wrong: Operation,
): readonly number[] => {
  const right = answers.findLast(({ completion }) => completion!.index < wrong.invoke.index)
  const since = right?.invoke.index ?? -1
  const writes = listOperations(history, writers).filter(
    ({ invoke, completion, outcome }) =>
      outcome !== 'fail' && invoke.index < wrong.completion!.index && (completion?.index ?? Infinity) > since,
  )
  const indices = [...(right ? [right] : []), ...writes.slice(-MAX_SUSPECTS), wrong].map(({ invoke }) => invoke.index)
  return [...new Set(indices)].sort((a, b) => a - b)
}

const describe = ({ invoke, completion }: Operation, problem: string): string =>
  findFailedAssertion(completion!.value) === undefined
    ? `at ${formatTime(invoke.time)}, ${problem}; the answer was ${quoteValue(completion!.value)}`
    : `at ${formatTime(invoke.time)}, ${problem}`

/** A mistyped route or field gives null, and many conditions accept that. */
const explainNulls = (name: string, answers: readonly Operation[]): UnknownReason | undefined =>
  answers.length > 0 && answers.every(({ completion }) => completion!.value === null)
    ? {
        mistake: 'null-answers',
        reason: `"${name}": its query has returned only null or undefined, as a wrong route or field does; app.get returns the body itself`,
      }
    : undefined

/**
 * @param source the query or the action whose answers must meet the condition
 * @param needsContent false if the query itself has judged what it saw, and so may return nothing
 */
export const createAlwaysChecker = (
  context: InvariantContext,
  source: string,
  condition: Condition,
  needsContent = false,
): Checker =>
  asInvariant(
    context.name,
    ANSWERS_AFTER_ACTION,
    defineChecker(`"${context.name}"`, (history, meter) => {
      const { name, actions: names } = context
      const actions = listOperations(history, names)
      // `createActionsChecker` reports the failed assertions of actions.
      const answers = listSuccessfulCalls(history, source).filter(
        (one) => source === name || toActionCall(one).outcome === 'ok',
      )
      let undecided: UnknownReason | undefined
      const wrong = answers.flatMap((answer) => {
        meter.poll()
        try {
          const problem = judgeAnswer(condition, answer, actions)
          return problem === undefined ? [] : [{ answer, problem }]
        } catch (error) {
          // One answer that cannot be judged must not hide a violation in another.
          if (!(error instanceof UnexpectedAnswerError)) throw error
          undecided ??= { code: 'unexpected-answer', reason: `"${name}": ${error.message}`, ...pickMistake(error) }
          return []
        }
      })
      const [first] = wrong
      const more = wrong.length > 1 ? ` (and ${pluralize(wrong.length - 1, 'later answer')})` : ''
      const anomaly: Anomaly | undefined = first && {
        type: 'invariant',
        summary: describe(first.answer, first.problem) + more,
        ops: proveFirstWrong(history, context, answers, first.answer),
      }
      const stats = { answers: answers.length, tested: countAnswersAfterAction(answers, actions) }
      return makeVerdict(
        [anomaly],
        [undecided ?? (needsContent ? explainNulls(name, answers) : undefined)],
        stats,
        undefined,
      )
    }),
  )

/** @param isTrivial whether an answer would meet the condition in a system that has done nothing */
export const createEventuallyChecker = (
  context: InvariantContext,
  condition: Condition,
  isTrivial: (value: unknown) => boolean = () => false,
): Checker =>
  asInvariant(
    context.name,
    situationFromStat('tested', 'an answer with content after the last fault'),
    defineChecker(`"${context.name}"`, (history) => {
      const actions = listOperations(history, context.actions)
      const judge = ({ last, answers, measure }: FinalAnswers): Verdict => {
        const problem = judgeAnswer(condition, last, actions)
        const tested = isTrivial(last.completion!.value) ? 0 : countAnswersAfterAction([last], actions)
        if (problem === undefined) {
          const heldMs = measureHeldMs(answers, (one) => isRightAnswer(condition, one, actions))!
          const isStable = heldMs >= Math.min(STABLE_MS, context.settleMs)
          const unstable = `"${context.name}" held for only ${formatTime(heldMs * 1e6)}, so the system had not settled`
          return makeVerdict([], [isStable ? undefined : unstable], { tested }, undefined)
        }
        const { unchangedMs, reason } = measure((value) => value)
        if (reason !== undefined) return makeVerdict([], [reason], { tested }, undefined)
        const summary = `${describe(last, problem)}. It had not changed for ${formatTime(unchangedMs * 1e6)} without faults`
        const anomaly = { type: 'invariant', summary, ops: [last.invoke.index] }
        return { valid: false, anomalies: [anomaly], stats: { tested } }
      }
      return judgeEachReplica(history, context, judge)
    }),
  )
