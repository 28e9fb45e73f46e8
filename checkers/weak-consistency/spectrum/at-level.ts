/**
 * Checks one consistency level with the help of the others. If its own checker returns unknown, for example because values
 * repeat, the history is still valid if it satisfies a stronger level, and invalid if it violates a weaker one.
 */
import type { Checker, Limits, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import casRegister from '../../models/cas-register.ts'
import { limitPolls } from '../../strong-consistency/sequential/decide-sequential.ts'
import { type Level, levels, strongerThan, weakerThan } from './levels.ts'

/** The budget for each other level, counted in limit checks: about ten seconds. */
const POLLS = 1000

export const atLevel = (name: string, own: Checker, model: Model = casRegister as Model): Checker =>
  Object.assign((history: History, limits: Limits): Verdict => {
    const verdict = own(history, limits)
    if (verdict.valid !== 'unknown' || verdict.code === 'vacuous') return verdict
    return byOthers(name, model, history, limits) ?? verdict
  }, own)

/** The verdict that the other levels imply, if any. Tries the cheap levels first. */
const byOthers = (
  name: string,
  model: Model,
  history: History,
  limits: Limits,
): Verdict | undefined => {
  const judge = ({ plugin }: Level): Verdict | undefined => {
    const checker = plugin.against(model)
    return typeof checker === 'string' ? undefined : checker(history, limitPolls(limits, POLLS))
  }
  const level = levels.find((one) => one.name === name)
  const weakerOnes = level === undefined ? [] : weakerThan(level)
  for (const weaker of weakerOnes.toReversed()) {
    const verdict = judge(weaker)
    if (verdict?.valid !== false) continue
    const [first, ...rest] = verdict.anomalies.map((anomaly) => ({
      ...anomaly,
      summary: `not even ${weaker.name}: ${anomaly.summary}`,
    }))
    return { ...verdict, anomalies: [first!, ...rest] }
  }
  // The strongest level also implies levels that are not on the spectrum.
  for (const stronger of level === undefined ? levels.slice(0, 1) : strongerThan(level)) {
    const verdict = judge(stronger)
    if (verdict?.valid === true) return { valid: true, stats: { impliedBy: stronger.name } }
  }
  return undefined
}
