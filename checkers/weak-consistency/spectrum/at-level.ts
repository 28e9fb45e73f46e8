/**
 * Checks one consistency level with the help of the others. If its own checker returns unknown, for example because
 * values repeat, the history is still valid if it satisfies a stronger level, and invalid if it violates a weaker one.
 */
import type { Checker, Limits, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import { withStepLimit } from '../../strong-consistency/sequential/decide-sequential.ts'
import { type ConsistencyLevel, levels, listStrongerLevels, listWeakerLevels } from './levels.ts'

/** Limits the time spent on each fallback level, counted in polls of the limits. This is about ten seconds. */
const MAX_POLLS = 1000

export const withLevelFallback = (name: string, check: Checker, model: Model = casRegister as Model): Checker =>
  Object.assign((history: History, limits: Limits): Verdict => {
    const verdict = check(history, limits)
    if (verdict.valid !== 'unknown' || verdict.code === 'vacuous') return verdict
    return inferFromOtherLevels(name, model, history, limits) ?? verdict
  }, check)

/**
 * Infers a verdict from the other levels: invalid if a weaker level is violated, valid if a stronger level holds. The
 * weakest levels are tried first, because they are cheapest.
 */
const inferFromOtherLevels = (name: string, model: Model, history: History, limits: Limits): Verdict | undefined => {
  const judge = ({ plugin }: ConsistencyLevel): Verdict | undefined => {
    const checker = plugin.against(model)
    return typeof checker === 'string' ? undefined : checker(history, withStepLimit(limits, MAX_POLLS))
  }
  const level = levels.find((one) => one.name === name)
  const weakerOnes = level === undefined ? [] : listWeakerLevels(level)
  for (const weaker of weakerOnes.toReversed()) {
    const verdict = judge(weaker)
    if (verdict?.valid !== false) continue
    const [first, ...rest] = verdict.anomalies.map((anomaly) => ({
      ...anomaly,
      summary: `not even ${weaker.name}: ${anomaly.summary}`,
    }))
    return { ...verdict, anomalies: [first!, ...rest] }
  }
  // For a level outside the hierarchy, such as bounded staleness, try only linearizability, which implies every level.
  for (const stronger of level === undefined ? levels.slice(0, 1) : listStrongerLevels(level)) {
    const verdict = judge(stronger)
    if (verdict?.valid === true) return { valid: true, stats: { impliedBy: stronger.name } }
  }
  return undefined
}
