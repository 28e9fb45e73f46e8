/** Checkers that need only the calls of a test's actions: their own assertions, and linearizability. */

import type { Anomaly, Checker, Rule } from '../../core/checker.ts'
import type { History, HistoryEvent, Operation } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { findOperationMistake } from '../../core/mistakes.ts'
import type { Model } from '../../core/model.ts'
import { isTimeout } from '../../core/operation-errors.ts'
import { onlyIfBroken, situationFromStat, withRules } from '../../core/rule.ts'
import { readActionProbe } from '../../run/stopped-actions.ts'
import { makeVerdict, type UnknownReason } from '../../shared/define-checker.ts'
import { findObservations, readEpisodes } from '../../shared/fault-events.ts'
import { formatTime } from '../../shared/format.ts'
import { linearizable } from '../../strong-consistency/linearizable/index.ts'
import {
  asInvariant,
  explainNoAnswer,
  findFailedAssertion,
  hasNoResult,
  LISTS,
  listOperations,
  quoteValue,
  rewriteHistory,
} from './calls.ts'
import type { InvariantContext } from './conditions.ts'

const assertionRule: Rule = onlyIfBroken({
  name: 'action-assertion',
  says: 'the assertions in the actions hold',
  broken: 'failed an assertion in an action',
  source: 'the test file',
  situation: situationFromStat('ok', 'an action that succeeded'),
})

const explainUntested = (
  action: string,
  calls: readonly Operation[],
  mayBeEmpty: boolean,
): UnknownReason | undefined => {
  const code = 'too-few-operations'
  const results = calls.flatMap(({ outcome, completion }) => (outcome === 'ok' ? [completion!.value] : []))
  if (results.length === 0) {
    const last = calls.findLast(({ completion }) => completion !== undefined)?.completion
    return { code, reason: explainNoAnswer(`the action ${action}`, calls), mistake: last && findOperationMistake(last) }
  }
  if (mayBeEmpty || results.some((result) => result !== null)) return undefined
  const reason = `the read-only action ${action} returned nothing in all ${results.length} calls, as a GET does for 404`
  return { code, reason }
}

/** Fewer calls do not show that an action fails most of the time. */
const MIN_CALLS = 10

/**
 * Finds errors that no fault explains. An action may fail now and then, as after a deadlock. A query that fails could
 * hide a wrong state, so one error counts, unless the query had never worked before, or has only timed out.
 */
const explainEarlyErrors = (history: History, actions: readonly string[]): UnknownReason | undefined => {
  const firstFault = readEpisodes(history)[0]?.requestedAt ?? Infinity
  const byName = new Map<string, HistoryEvent[]>()
  for (const { completion } of history.operations())
    if (completion && completion.time < firstFault) appendTo(byName, completion.f, completion)
  for (const [name, ends] of byName) {
    const errors = ends.filter(({ error }) => error !== undefined)
    const firstOk = ends.find(({ type }) => type === 'ok')?.index ?? Infinity
    const isFrequent = ends.length >= MIN_CALLS && errors.length > ends.length / 2 && firstOk < Infinity
    const example = isFrequent
      ? errors.at(-1)
      : errors.find(({ index, error }) => !actions.includes(name) && index > firstOk && !isTimeout(error!))
    if (example === undefined) continue
    const reason = `without any fault, ${errors.length} of ${ends.length} calls of "${name}" failed, such as: ${example.error}`
    return { code: 'unexpected-error', reason }
  }
  return undefined
}

/**
 * Reports the first failed assertion of each action. The verdict is unknown if an action never succeeded, or fails
 * without a fault.
 */
export const createActionsChecker = ({ actions, writers }: Pick<InvariantContext, 'actions' | 'writers'>): Checker =>
  withRules([assertionRule], (history) => {
    const all = actions.map((action) => ({ action, calls: listOperations(history, [action]) }))
    const anomalies = all.map(({ action, calls }): Anomaly | undefined => {
      const failed = calls.find(({ completion }) => findFailedAssertion(completion?.value))
      const late = readActionProbe(history)?.find((one) => one.action === action && one.assertion)
      if (failed === undefined)
        return (
          late && {
            type: assertionRule.name,
            summary: `${action} at the end of the run: ${late.assertion}`,
            ops: [],
            time: findObservations(history, 'action-probe')[0]!.time,
          }
        )
      const { value, time, index } = failed.invoke
      const message = findFailedAssertion(failed.completion!.value)
      const summary = `${action} ${quoteValue(value)} at ${formatTime(time)}: ${message}`
      return { type: assertionRule.name, summary, ops: [index] }
    })
    const reasons = all.map(({ action, calls }) =>
      explainUntested(action, calls, writers.includes(action) || hasNoResult(history, action)),
    )
    const notes = findObservations(history, 'unknown-host').map(({ host }) => `${LISTS.hosts}: ${host}`)
    const verdict = makeVerdict(anomalies, [explainEarlyErrors(history, actions), ...reasons], {}, undefined)
    return notes.length > 0 ? { ...verdict, notes } : verdict
  })

const countOverlaps = (calls: readonly Operation[]): number => {
  let overlaps = 0
  let end = -1
  for (const { invoke, completion } of calls) {
    if (invoke.index < end) overlaps++
    end = Math.max(end, completion!.index)
  }
  return overlaps
}

/** @param isCompared whether the model says what a call must return. Without such a call, every order would fit. */
export const createLinearizableActionsChecker = (
  name: string,
  actions: readonly string[],
  model: Model,
  isCompared: (call: Operation) => boolean,
): Checker =>
  asInvariant(
    name,
    { ...situationFromStat('overlaps', 'two calls that overlapped'), needsTwoClients: true },
    (history, limits) => {
      const calls = listOperations(history, actions)
      const rewritten = calls.map((original) => ({
        original,
        f: original.invoke.f,
        value: original.invoke.value,
        result: original.completion?.value,
      }))
      const verdict = linearizable(model)(rewriteHistory(rewritten), limits)
      const succeeded = calls.filter(({ outcome }) => outcome === 'ok')
      const stats = { ...verdict.stats, overlaps: countOverlaps(succeeded) }
      if (verdict.valid !== true || succeeded.some(isCompared)) return { ...verdict, stats }
      const code = succeeded.length === 0 ? 'too-few-operations' : 'check-cannot-fail'
      return {
        valid: 'unknown',
        code,
        reason: `the model of "${name}" expects a result from no call`,
        stats,
      }
    },
  )
