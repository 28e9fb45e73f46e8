/**
 * Reads the calls of a test's actions and queries from a history, and rewrites them for the checkers of other data
 * types.
 */

import type { Checker, Situation } from '../../core/checker.ts'
import { type Call, History, type Operation } from '../../core/history/history.ts'
import { fieldsOf } from '../../core/js-values.ts'
import { MATCH_ANY_ANOMALY, withRules } from '../../core/rule.ts'
import { findObservations } from '../../shared/fault-events.ts'
import { truncate } from '../../shared/format.ts'

/** One call of an action, as an invariant sees it. */
export interface ActionCall<Input = unknown, Result = unknown> {
  readonly action: string
  readonly input: Input
  /** `refused`: it certainly had no effect. `unknown`: it may have taken effect, or may still do so. */
  readonly outcome: 'ok' | 'refused' | 'unknown'
  /** What the action returned, if the outcome is `ok`. */
  readonly result?: Result
}

/**
 * The only field of the result of a call in which the test's own code has failed an assertion. It holds the message.
 */
export const FAILED_ASSERTION = '$assertion'

export const findFailedAssertion = (value: unknown): string | undefined =>
  fieldsOf(value)[FAILED_ASSERTION] as string | undefined

/** The only field of the answer to a query whose own code has thrown a `TypeError`. It holds the message. */
export const QUERY_MISTAKE = '$mistake'

/** The notes of the form `TITLE: a, b`. A hunt merges those of its runs. */
export const LISTS = {
  hosts: 'hosts that were called, and that are neither a service nor in "outside"',
  masked: 'masked, because they vary without faults',
  renamed: 'renamed as IDs',
  blind: 'not tested for partial effects, because no read sees them without their answer',
  allowed: 'broken, but allowed',
} as const

export const toActionCall = ({ invoke, completion, outcome }: Operation): ActionCall => {
  const call = { action: invoke.f, input: invoke.value }
  if (outcome === 'fail') return { ...call, outcome: 'refused' }
  return outcome === 'ok' && findFailedAssertion(completion!.value) === undefined
    ? { ...call, outcome, result: completion!.value }
    : { ...call, outcome: 'unknown' }
}

/** Whether an action only asserts, so that its result of null is no answer. */
export const hasNoResult = (history: History, action: string): boolean =>
  findObservations(history, 'no-result').some(({ f }) => f === action)

export const listOperations = (history: History, names: readonly string[]): Operation[] =>
  [...history.operations()].filter(({ invoke }) => names.includes(invoke.f))

/**
 * The calls that may have influenced a query: those that began before it ended. The outcome of a call that overlaps the
 * query is unknown, because the query may or may not see its effect.
 */
export const listCallsSeenBy = (query: Operation, actions: readonly Operation[]): ActionCall[] =>
  actions
    .filter(({ invoke }) => invoke.index < query.completion!.index && invoke !== query.invoke)
    .map((one) =>
      one.outcome === 'ok' && one.completion!.index > query.invoke.index
        ? toActionCall({ ...one, outcome: 'info' })
        : toActionCall(one),
    )

/** An operation in the vocabulary of another checker. */
export interface TranslatedCall extends Call {
  readonly result: unknown
  readonly original: Operation
}

/**
 * Builds a history of rewritten operations. They keep their indices, so that a proof points into the original history.
 */
export const rewriteHistory = (operations: readonly TranslatedCall[]): History => {
  const events = operations.flatMap(({ original, f, value, result }) => {
    const { invoke, completion } = original
    // A call with a failed assertion has an unknown outcome, although its process went on. So it needs a process of its
    // own.
    const hasFailed = findFailedAssertion(completion?.value) !== undefined
    const process = hasFailed ? UNUSED_PROCESS + invoke.index : invoke.process
    const common = { f, process, node: 'application' }
    const start = { ...invoke, ...common, value }
    if (completion === undefined || hasFailed) return [start]
    return [start, { ...completion, ...common, value: completion.type === 'ok' ? result : value }]
  })
  return History.from(events.sort((a, b) => a.index - b.index))
}

const UNUSED_PROCESS = 1_000_000

/** Makes a checker the only judge of one main rule, which has the invariant's name. */
export const asInvariant = (name: string, situation: Situation, check: Checker): Checker =>
  withRules(
    [
      {
        name,
        says: name,
        broken: `broke the invariant "${name}"`,
        source: 'the test file',
        situation,
        anomalies: MATCH_ANY_ANOMALY,
        isMain: true,
      },
    ],
    check,
  )

const MAX_QUOTE = 200

export const quoteValue = (value: unknown): string => truncate(JSON.stringify(value) ?? 'nothing', MAX_QUOTE)

/** Says why none of these calls succeeded, by quoting the last one. */
export const explainNoAnswer = (what: string, operations: readonly Operation[]): string => {
  const last = operations.findLast(({ completion }) => completion !== undefined)?.completion
  if (last === undefined) return `${what} was never called`
  const why = last.error ?? `refused with ${quoteValue(last.value)}`
  return `${what} never succeeded in ${operations.length} calls; the last one: ${why}`
}
