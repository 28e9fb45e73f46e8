/**
 * User-defined checkers. If one throws or returns a malformed result, the verdict is unknown and schism keeps running.
 */

import type { Anomaly, CheckerPlugin, Limits, Verdict } from '../../checkers/core/checker.ts'
import type { Call, History } from '../../checkers/core/history/history.ts'
import { MATCH_ANY_ANOMALY, type Rule, withRules } from '../../checkers/core/rule.ts'
import { successfulOperations } from '../../checkers/rules/situations.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import type { LogLine } from '../../checkers/shared/log-events.ts'
import { asDefinition } from '../base/define.ts'
import { messageOf } from '../base/errors.ts'
import type { DataType, DataTypes } from '../plugin/data-types.ts'

export interface CheckerDeclaration<T extends DataType | undefined> {
  /** What it checks, in one line. */
  readonly summary: string
  /** Restricts the checker to workloads of this data type, and gives `history` its type. Default: all workloads. */
  readonly dataType?: T
  /** Selects the lines of the nodes' logs that `check` gets, in the order of their times. */
  readonly logs?: RegExp
  /** A pure, synchronous function. The `ops` of an anomaly are the `index` fields of invocations. */
  check(history: History<T extends DataType ? DataTypes[T] : Call>, limits: Limits, lines: readonly LogLine[]): Verdict
}

/**
 * Declares a checker. If one of a run's files exports it, it checks that run along with the workload's checkers. If
 * `check` throws or returns no verdict, the result is unknown.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { defineChecker } from 'schism'
 *
 * export const positive = defineChecker({
 *   summary: 'every id is a positive number',
 *   dataType: 'id',
 *   check(history) {
 *     for (const { invoke, completion, outcome } of history.operations())
 *       if (outcome === 'ok' && !(Number(completion!.value) > 0)) {
 *         const summary = `got the id ${completion!.value}`
 *         return { valid: false, anomalies: [{ type: 'not-positive', summary, ops: [invoke.index] }] }
 *       }
 *     return { valid: true }
 *   },
 * })
 * assert.equal(positive.dataType, 'id')
 * ```
 */
export const defineChecker = <T extends DataType | undefined = undefined>({
  summary,
  dataType,
  logs,
  check,
}: CheckerDeclaration<T>): CheckerPlugin =>
  asDefinition('checker', {
    summary,
    ...(dataType !== undefined && { dataType }),
    ...(logs !== undefined && { logs }),
    check: withRules([describeRule(summary)], (history: History, limits: Limits): Verdict => {
      const lines = logs === undefined ? [] : findLines(history, logs)
      if (typeof lines === 'string') return unknown(`lacks its lines of the logs: ${lines}`)
      try {
        const verdict = check(history as never, limits, lines)
        const problem = findProblem(verdict)
        return problem === undefined ? verdict : unknown(problem)
      } catch (error) {
        return unknown(`threw: ${messageOf(error)}`)
      }
    }),
  })

/** Returns the lines that the run has recorded for a pattern, or why there are none. */
const findLines = (history: History, logs: RegExp): readonly LogLine[] | string => {
  const found = findObservations(history, 'log-lines').find(({ pattern }) => pattern === String(logs))
  return found === undefined ? `the history has no record of ${logs}` : (found.gap ?? found.lines)
}

/** The summary of a user's checker is its one rule. */
const describeRule = (summary: string): Rule => ({
  name: 'own',
  says: summary,
  broken: `broke the rule "${summary}"`,
  source: 'your own checker',
  situation: successfulOperations,
  anomalies: MATCH_ANY_ANOMALY,
})

const unknown = (what: string): Verdict => ({ valid: 'unknown', reason: `the checker ${what}` })

/** Validates a verdict at run time, because users' files are loaded without a type check. */
const findProblem = (verdict: Verdict | undefined): string | undefined => {
  if (verdict?.valid === true)
    return (verdict as { anomalies?: readonly Anomaly[] }).anomalies?.length
      ? 'returned valid: true with anomalies'
      : undefined
  if (verdict?.valid === 'unknown')
    return typeof verdict.reason === 'string' ? undefined : 'returned unknown without a reason'
  if (verdict?.valid !== false)
    return "returned no verdict: expected { valid: true }, { valid: false, anomalies } or { valid: 'unknown', reason }, and no promise"
  const hasProof =
    Array.isArray(verdict.anomalies) &&
    verdict.anomalies.length > 0 &&
    verdict.anomalies.every(
      ({ type, summary, ops }) =>
        typeof type === 'string' && typeof summary === 'string' && Array.isArray(ops) && ops.every(Number.isInteger),
    )
  return hasProof
    ? undefined
    : 'found a violation, but did not describe it: expected anomalies: [{ type, summary, ops }]'
}
