/**
 * Invariants about the effects of one action: each takes place exactly once, and a retry gives the same result.
 *
 * Exactly once is Jepsen's set test, so the `set` checker judges it: a call adds its key, and the query reads the set.
 * - `lost`: an acknowledged call has no effect in the end.
 * - `duplicated`: a key has several effects.
 * - `unexpected`: a key has an effect, although all its calls were refused.
 */

import type { Anomaly, Checker } from '../../core/checker.ts'
import type { Operation } from '../../core/history/history.ts'
import { formatValue } from '../../core/js-values.ts'
import { appendTo } from '../../core/maps.ts'
import { withMistake } from '../../core/mistakes.ts'
import { UnexpectedAnswerError, UnsupportedOperationError } from '../../core/model.ts'
import { situationFromStat } from '../../core/rule.ts'
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import { abbreviateList, formatTime, pluralize } from '../../shared/format.ts'
import { runWithinLimits } from '../../shared/limits.ts'
import { createSetChecker } from '../set/index.ts'
import { asInvariant, listOperations, quoteValue, rewriteHistory, toActionCall } from './calls.ts'
import type { InvariantContext } from './conditions.ts'
import { judgeEachReplica } from './settling.ts'

/** An action, and how to tell which of its calls stand for the same request. */
export interface KeyedAction {
  readonly action: string
  /** @param operation the `index` of the call */
  keyOf(input: unknown, operation: number): unknown
}

/** 7 and "7" are the same key, because URLs, headers and SQL drivers turn numbers into text. */
export const toKey = (value: unknown): string => (typeof value === 'string' ? value : formatValue(value))

const isAcknowledged = (call: Operation): boolean => toActionCall(call).outcome === 'ok'

const groupByKey = (calls: readonly Operation[], { action, keyOf }: KeyedAction) => {
  const byKey = new Map<string, Operation[]>()
  for (const call of calls)
    if (call.invoke.f === action) appendTo(byKey, toKey(keyOf(call.invoke.value, call.invoke.index)), call)
  return byKey
}

/** @throws UnsupportedOperationError */
const readKeys = (answer: unknown): readonly string[] => {
  if (Array.isArray(answer)) return answer.map(toKey)
  const message = `the answer was ${quoteValue(answer)}, expected a list of keys`
  // Many servers say null for an empty list, and so does `app.get` for 404.
  throw answer === null ? new UnsupportedOperationError(message) : new UnexpectedAnswerError(message)
}

/** The keys of the acknowledged calls that an answer lacks. @throws UnsupportedOperationError */
export const listMissingEffects = (
  answer: unknown,
  calls: readonly Operation[],
  keyed: KeyedAction,
): readonly string[] => {
  const found = new Set(readKeys(answer))
  return [...groupByKey(calls, keyed)].flatMap(([key, same]) =>
    same.some(isAcknowledged) && !found.has(key) ? [key] : [],
  )
}

const PROBLEMS: Readonly<Record<string, string>> = {
  lost: 'was acknowledged, but never took effect',
  duplicated: 'took effect more than once',
  unexpected: 'was refused, but took effect',
}

/** The usual limits of a paginated route. */
const PAGE_SIZES = [10, 15, 20, 25, 30, 50, 100, 200, 500, 1000]

const explain = (
  { type, elements = [] }: Anomaly,
  action: string,
  byKey: ReadonlyMap<string, readonly Operation[]>,
  query: Operation,
): Anomaly => {
  const keys = elements.map(String)
  const calls = byKey.get(keys[0]!)!
  const first = calls.find(isAcknowledged) ?? calls[0]!
  const call = `${action} ${quoteValue(first.invoke.value)} at ${formatTime(first.invoke.time)}`
  const all = `${keys.length} of ${pluralize(byKey.size, 'key')}: ${abbreviateList(keys)}`
  const { length } = readKeys(query.completion!.value)
  const hint =
    type === 'lost' && PAGE_SIZES.includes(length)
      ? `; the answer has exactly ${length} items, so check that it is not just one page`
      : ''
  return {
    type,
    summary: `${call} ${PROBLEMS[type]} (${all})${hint}`,
    ops: [...calls, query].map(({ invoke }) => invoke.index),
    elements,
    cause: { fields: [{ path: 'effects', amount: type === 'lost' ? 'too-little' : 'too-much' }] },
  }
}

/** A retry may repeat an effect at any time until the system has settled. */
const explainShortWatch = (answers: readonly Operation[], { name, settleMs }: InvariantContext) => {
  const watchedNs = answers.at(-1)!.invoke.time - answers[0]!.invoke.time
  return watchedNs >= settleMs * 1e6
    ? undefined
    : `"${name}" was watched for only ${formatTime(watchedNs)} after the last fault`
}

/** Whether an answer lists the key of a call twice. More answers cannot undo that. */
export const hasRepeatedEffect = (answer: unknown, calls: readonly Operation[], keyed: KeyedAction): boolean => {
  const byKey = groupByKey(calls, keyed)
  const effects = readKeys(answer).filter((key) => byKey.has(key))
  return new Set(effects).size < effects.length
}

/**
 * The invariant's query returns the key of each effect. Keys that no call had are ignored, because they may be older
 * data.
 */
export const createExactlyOnceChecker = (context: InvariantContext, keyed: KeyedAction): Checker =>
  asInvariant(
    context.name,
    situationFromStat('acknowledged', `an acknowledged call of ${keyed.action}`),
    (history, limits) =>
      runWithinLimits(`"${context.name}"`, () =>
        judgeEachReplica(history, context, (final) => {
          const calls = listOperations(history, [keyed.action])
          const byKey = groupByKey(calls, keyed)
          const found = readKeys(final.last.completion!.value)
          const effects = found.filter((key) => byKey.has(key))
          if (effects.length === 0 && found.length > 0 && calls.some(isAcknowledged))
            throw withMistake(
              new UnsupportedOperationError(
                `the query returned keys such as ${found[0]}, but the calls have keys such as ${[...byKey.keys()][0]}`,
              ),
              'other-keys',
            )
          const adds = [...byKey].flatMap(([key, same]) =>
            same.map((original) => ({ original, f: 'add', value: key, result: key })),
          )
          const read = { original: final.last, f: 'read', value: null, result: effects }
          const verdict = createSetChecker({})(rewriteHistory([...adds, read]), limits)
          const stats = {
            acknowledged: calls.filter(isAcknowledged).length,
            effects: effects.length,
          }
          if (verdict.valid === 'unknown') return { ...verdict, stats }
          if (verdict.valid) {
            const reasons = calls.length === 0 ? [] : [explainShortWatch(final.answers, context)]
            return makeVerdict([], reasons, stats, undefined)
          }
          const { reason } = final.measure((answer) => listMissingEffects(answer, calls, keyed))
          const anomalies = verdict.anomalies
            .filter(({ type }) => type !== 'lost' || reason === undefined)
            .map((anomaly) => explain(anomaly, keyed.action, byKey, final.last))
          return makeVerdict(anomalies, [reason], stats, undefined)
        }),
      ),
  )

/** All acknowledged calls with one key must return the same. Calls with another outcome prove nothing. O(n). */
export const createIdempotenceChecker = ({ name }: InvariantContext, keyed: KeyedAction): Checker =>
  asInvariant(
    name,
    situationFromStat('retries', `two acknowledged calls of ${keyed.action} with one key and a result`),
    defineChecker(`"${name}"`, (history) => {
      const acknowledged = listOperations(history, [keyed.action]).filter(isAcknowledged)
      const resultOf = ({ completion }: Operation): string => formatValue(completion!.value)
      const describe = ({ invoke, completion }: Operation): string =>
        `${quoteValue(completion!.value)} at ${formatTime(invoke.time)}`
      const stats = { retries: 0, differing: 0 }
      let anomaly: Anomaly | undefined
      for (const [key, [first, ...retries]] of groupByKey(acknowledged, keyed)) {
        // An action that returns nothing always returns the same.
        if (first!.completion!.value !== null) stats.retries += retries.length
        const other = retries.find((retry) => resultOf(retry) !== resultOf(first!))
        if (other === undefined) continue
        stats.differing++
        anomaly ??= {
          type: 'not-idempotent',
          summary: `${keyed.action} with the key ${key} returned ${describe(first!)}, and ${describe(other)}`,
          ops: [first!.invoke.index, other.invoke.index],
        }
      }
      return makeVerdict([anomaly], [], stats, undefined)
    }),
  )
