/**
 * Judges each rule of a checker as held, broken or not tested, and withholds the green from a run that missed a main
 * rule.
 */
import type { Anomaly, Checker, Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { findBrokenRule, type Rule } from '../../checkers/core/rule.ts'
import type { JudgedRule } from '../../results/contracts/rules.ts'
import { omitUndefined } from '../../results/defined.ts'

/**
 * A checker's verdict, with its rules. Each anomaly has the name of the rule that it breaks, if the checker declares
 * one.
 */
export type VerdictWithRules = Verdict & {
  readonly rules?: readonly Omit<JudgedRule, 'checker'>[]
  readonly brokenRules?: readonly (string | undefined)[]
}

/**
 * A rule has held only if its checker came to the end without a violation. Many checkers stop at the first one, so
 * their other rules are undecided.
 */
const findStatus = (verdict: Verdict, tested: number): JudgedRule['status'] => {
  const hasEnded = verdict.valid === true || (verdict.valid === 'unknown' && verdict.code === 'rule-not-tested')
  // A checker that gave up may not have counted its situations.
  if (tested === 0 && (hasEnded || verdict.stats !== undefined)) return 'not-tested'
  return hasEnded ? 'held' : 'undecided'
}

export const judgeRules = (rules: readonly Rule[], verdict: Verdict, history: History): VerdictWithRules => {
  const { stats = {} } = verdict
  const anomalies: readonly Anomaly[] = verdict.valid === false ? verdict.anomalies : []
  const broken = anomalies.map((anomaly) => findBrokenRule(rules, anomaly, history))
  const judged = rules.flatMap((rule): Omit<JudgedRule, 'checker'>[] => {
    const { name, says, source, situation, isOfModel } = rule
    const tested = situation.count(history, stats)
    const common = {
      name,
      says,
      source,
      situation: situation.text,
      ...omitUndefined({ options: situation.options, tested }),
      ...(tested !== undefined && situation.isLowerBound?.(history) && { isLowerBound: true as const }),
    }
    const anomaly = anomalies[broken.indexOf(rule)]
    if (anomaly === undefined) return tested === undefined ? [] : [{ ...common, status: findStatus(verdict, tested) }]
    const headline = typeof rule.broken === 'string' ? rule.broken : rule.broken(anomaly, stats)
    return [{ ...common, status: 'broken', headline, ...omitUndefined({ isOfModel }) }]
  })
  return { ...verdict, rules: judged, brokenRules: broken.map((rule) => rule?.name) }
}

/**
 * Wraps a checker, so that its verdict is unknown if the history never tested one of its main rules.
 * @param clients the number of clients. One client cannot make operations overlap, and whoever asks for one knows that.
 */
export const requireMainRules = (check: Checker, clients: number): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== true) return verdict
    const missed = check.rules?.find(
      ({ isMain, situation }) =>
        isMain && (clients > 1 || !situation.needsTwoClients) && situation.count(history, verdict.stats ?? {}) === 0,
    )
    if (missed === undefined) return verdict
    const reason = `the rule "${missed.says}" was not tested, because the run lacks ${missed.situation.text}`
    return { ...verdict, valid: 'unknown', code: 'rule-not-tested', reason }
  }, check)
