/** Checkers that need only the calls of a test's actions: their own assertions, and linearizability. */
import type { Anomaly, Checker, Rule } from '../../core/checker.ts'
import type { Operation } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { onlyIfBroken, situationFromStat, withRules } from '../../core/rule.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { formatTime } from '../../shared/format.ts'
import { linearizable } from '../../strong-consistency/linearizable/index.ts'
import {
  asInvariant,
  explainNoAnswer,
  findFailedAssertion,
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
  isWriter: boolean,
): string | undefined => {
  const results = calls.flatMap(({ outcome, completion }) =>
    outcome === 'ok' ? [completion!.value] : [],
  )
  if (results.length === 0) return explainNoAnswer(`the action ${action}`, calls)
  if (isWriter || results.some((result) => result !== null)) return undefined
  return `the read-only action ${action} returned nothing in all ${results.length} calls, as a GET does for 404`
}

/** Reports the first failed assertion of each action. The verdict is unknown if an action never succeeded. */
export const createActionsChecker = ({
  actions,
  writers,
}: Pick<InvariantContext, 'actions' | 'writers'>): Checker =>
  withRules([assertionRule], (history) => {
    const all = actions.map((action) => ({ action, calls: listOperations(history, [action]) }))
    const anomalies = all.map(({ action, calls }): Anomaly | undefined => {
      const failed = calls.find(({ completion }) => findFailedAssertion(completion?.value))
      if (failed === undefined) return undefined
      const { value, time, index } = failed.invoke
      const message = findFailedAssertion(failed.completion!.value)
      const summary = `${action} ${quoteValue(value)} at ${formatTime(time)}: ${message}`
      return { type: assertionRule.name, summary, ops: [index] }
    })
    const reasons = all.map(({ action, calls }) => {
      const reason = explainUntested(action, calls, writers.includes(action))
      return reason === undefined ? undefined : ({ code: 'too-few-operations', reason } as const)
    })
    return makeVerdict(anomalies, reasons, {}, undefined)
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
  { name }: InvariantContext,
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
      return makeVerdict([], [], stats, `the model of "${name}" expects a result from no call`)
    },
  )
