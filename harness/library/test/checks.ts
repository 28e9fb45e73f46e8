/**
 * Runs the checks of `always` and `eventually`. A check runs again on the stored history, where it may not see what it
 * saw in the run.
 */

import type { Checker } from '../../../checkers/core/checker.ts'
import { copyValue, fieldsOf } from '../../../checkers/core/js-values.ts'
import { withMistake } from '../../../checkers/core/mistakes.ts'
import { UnexpectedAnswerError } from '../../../checkers/core/model.ts'
import { quoteValue } from '../../../checkers/data-types/invariants/calls.ts'
import type { CheckContext, Condition } from '../../../checkers/data-types/invariants/conditions.ts'
import { messageOf } from '../../base/errors.ts'
import { describeErrorLocation } from '../../base/source-places.ts'
import { findChecked } from './unmasked.ts'

/**
 * Judges the answer to a query: it returns true or false, or throws. It must not be async and must not do I/O, because
 * `schism check` runs it again on the recorded history. For the same reason, it cannot use variables that actions
 * change.
 */
export type Check<Value = unknown> = (value: Value, context: CheckContext) => unknown

/** Whether the error comes from `node:assert`, from Chai's or Vitest's `expect`, or from Jest's. */
export const isAssertionError = (error: unknown): boolean =>
  error instanceof Error && (error.name === 'AssertionError' || 'matcherResult' in error)

/** JavaScript throws these by itself, so they rather show a mistake in the test than its verdict. */
export const isLanguageError = (error: unknown): boolean =>
  [TypeError, ReferenceError, SyntaxError].some((type) => error instanceof type)

/** Node's own message for a comparison, such as "2002 == 2000", does not say which side was expected. */
export const describeAssertion = (error: unknown): string => {
  const { generatedMessage, operator, actual, expected } = fieldsOf(error)
  const isEquality = generatedMessage && /^(==|(deep|strict|deepStrict)Equal)$/.test(`${operator}`) && expected !== true
  return isEquality
    ? `expected ${quoteValue(expected)}, found ${quoteValue(actual)}`
    : messageOf(error) || 'an assertion failed'
}

/** @param onSilence is called if the check returns nothing */
export const toCondition =
  (check: Check<never>, onSilence?: (value: unknown, context: CheckContext) => void): Condition =>
  (value, context) => {
    let result: unknown
    try {
      // The check gets a copy, because it may sort the answer in place.
      result = check(copyValue(value) as never, context)
    } catch (error) {
      if (isAssertionError(error)) return describeAssertion(error)
      if (!isLanguageError(error)) return `its check threw: ${messageOf(error)}`
      const message = `its check threw for ${quoteValue(value)}: ${messageOf(error)}${describeErrorLocation(error)}`
      throw withMistake(new UnexpectedAnswerError(message), 'check-threw')
    }
    if (result === false) return 'the invariant is false'
    if (result === undefined) onSilence?.(value, context)
    if (result === true || result === undefined) return undefined
    if (result instanceof Promise) result.catch(() => {})
    const found = result instanceof Promise ? 'a promise' : quoteValue(result)
    throw new UnexpectedAnswerError(`it returned ${found}, expected true or false`)
  }

/** How many items of a list and fields of an object are changed. */
const CHANGED_PARTS = 20
/** The size of a list that exceeds a check's limit, as JSON. */
const LONG_LIST_CHARACTERS = 2 ** 19

/** Yields copies of a JSON value in which one part is different. */
export function* listVariants(value: unknown): Generator<unknown> {
  yield* [null, -1, 0, 1e15, -1e15, '', 'other', true, false, [], [0, 0], {}]
  if (typeof value === 'number') yield* [value - 1, value + 1]
  if (Array.isArray(value)) {
    yield* [[...value, ...value], value.slice(1), value.toReversed()]
    for (const [at, item] of value.slice(0, 2).entries())
      for (const variant of listVariants(item)) yield value.with(at, variant)
    const [item = 0] = value
    yield Array(Math.ceil(LONG_LIST_CHARACTERS / `${JSON.stringify(item)},`.length)).fill(item)
  } else if (typeof value === 'object' && value !== null)
    for (const [name, part] of Object.entries(value).slice(0, CHANGED_PARTS))
      for (const variant of listVariants(part)) yield { ...value, [name]: variant }
}

/**
 * Whether the check throws for some other answer. If it returns nothing and never throws, it lacks a `return` or reads
 * a missing field.
 */
const canThrow = (check: Check<never>, value: unknown, context: CheckContext): boolean => {
  const { input, calls } = context
  for (const variant of listVariants(value))
    try {
      check(copyValue(variant) as never, { input, calls })
    } catch (error) {
      if (!isLanguageError(error)) return true
    }
  return false
}

/**
 * Returns the checker that `create` makes of a check. It uses what the check has said during the run
 * (`CallLog.conclude`): its verdicts on answers whose secrets the history masks, and those that show whether it depends
 * on the variables of the actions.
 */
export const withCheck = (name: string, check: Check<never>, create: (condition: Condition) => Checker): Checker =>
  Object.assign<Checker, Checker>(
    (history, limits) => {
      const checked = findChecked(history, name)
      const [right, wrong] = [new Set(checked?.right), new Set(checked?.wrong)]
      const unmasked = new Map(checked?.unmasked)
      const silences: (readonly [unknown, CheckContext])[] = []
      const condition = toCondition(check, (...silence) => silences.push(silence))
      let isShared = false
      let hasFailed = false
      const verdict = create((value, context, operation = -1) => {
        const problem = unmasked.has(operation) ? (unmasked.get(operation) ?? undefined) : condition(value, context)
        isShared ||= (problem === undefined ? wrong : right).has(operation)
        hasFailed ||= problem !== undefined
        return problem
      })(history, limits)
      const stats = verdict.stats ?? {}
      if (isShared) {
        const reason = `"${name}": its check reads variables that the actions change, so it gives another result on the history`
        return { valid: 'unknown', code: 'shared-state', reason, stats }
      }
      if (checked?.cannotFail && verdict.valid === true) {
        const reason = `"${name}": its query returned nothing, and schism found no answer for which it throws; expected true or false`
        return { valid: 'unknown', code: 'check-cannot-fail', reason, stats }
      }
      const samples = [...silences.slice(0, 2), ...silences.slice(-2)]
      if (verdict.valid !== true || hasFailed || samples.length === 0) return verdict
      if (samples.some((sample) => canThrow(check, ...sample))) return verdict
      const reason = `"${name}": its check returned nothing, and threw for no wrong answer that schism tried; expected true or false`
      return { valid: 'unknown', code: 'check-cannot-fail', reason, stats }
    },
    create(toCondition(check)),
  )
