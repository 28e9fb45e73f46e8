/**
 * Finds the strongest consistency levels that a register history satisfies, and the weakest that it violates, with a
 * proof of each violation. One verdict often decides other levels too. The checker therefore tries linearizability
 * first, and then works upwards from the weakest and cheapest level.
 */

import type { Anomaly, Checker, CheckerPlugin, Limits, Stats, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { type Rule, withRules } from '../../core/rule.ts'
import casRegister from '../../models/cas-register.ts'
import { objectRules } from '../../rules/registers.ts'
import { successfulOperations } from '../../rules/situations.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { type ConsistencyLevel, levels, listStrongerLevels, listWeakerLevels } from './levels.ts'

/** Returns the checker for a register model, or an error message for any other model. */
const spectrum = (model: Model): Checker | string =>
  model.registers === undefined
    ? `only histories of registers can be placed, and the model ${model.name} is none`
    : makeSpectrumChecker(model)

/** The history must satisfy the strongest level. A violation says how far it is from that. */
const rule: Rule = {
  ...objectRules.linearizable,
  broken: (_, { strongest, weakestBroken }) =>
    `keeps ${strongest === 'none' ? 'no consistency level' : strongest} and breaks ${weakestBroken}`,
  situation: successfulOperations,
}

const makeSpectrumChecker = (model: Model): Checker =>
  withRules([rule], (history, limits) => new SpectrumCheck(model, history, limits).verdict())

class SpectrumCheck {
  private readonly known = new Map<string, Verdict['valid']>()
  /** The verdicts of the levels that were checked directly rather than inferred. */
  private readonly verdicts = new Map<string, Verdict>()

  constructor(
    private readonly model: Model,
    private readonly history: History,
    private readonly limits: Limits,
  ) {}

  verdict(): Verdict {
    const [strongest, ...others] = levels
    this.judge(strongest!)
    for (const level of others.toReversed()) this.judge(level)
    const broken = this.weakestBroken()
    const proofs = broken.flatMap((level) => this.proofs(level)).toSorted((a, b) => a.ops.length - b.ops.length)
    return makeVerdict(proofs, this.reasons(), this.stats(broken), undefined)
  }

  private judge(level: ConsistencyLevel): void {
    if (this.known.has(level.name)) return
    const checker = level.plugin.against(this.model)
    const verdict: Verdict =
      typeof checker === 'string' ? { valid: 'unknown', reason: checker } : checker(this.history, this.limits)
    this.verdicts.set(level.name, verdict)
    this.known.set(level.name, verdict.valid)
    if (verdict.valid === true) for (const weaker of listWeakerLevels(level)) this.known.set(weaker.name, true)
    if (verdict.valid === false) for (const stronger of listStrongerLevels(level)) this.known.set(stronger.name, false)
  }

  private is(name: string, valid: Verdict['valid']): boolean {
    return this.known.get(name) === valid
  }

  private strongestKept(): readonly ConsistencyLevel[] {
    return levels.filter(
      (level) => this.is(level.name, true) && !listStrongerLevels(level).some(({ name }) => this.is(name, true)),
    )
  }

  private weakestBroken(): readonly ConsistencyLevel[] {
    return levels.filter(
      (level) => this.is(level.name, false) && !listWeakerLevels(level).some(({ name }) => this.is(name, false)),
    )
  }

  private proofs({ name }: ConsistencyLevel): readonly Anomaly[] {
    const verdict = this.verdicts.get(name)
    if (verdict?.valid !== false) return []
    const [shortest] = verdict.anomalies.toSorted((a, b) => a.ops.length - b.ops.length)
    return [{ ...shortest!, summary: `not ${name}: ${shortest!.summary}` }]
  }

  private stats(broken: readonly ConsistencyLevel[]): Stats {
    const undecided = levels.filter(({ name }) => this.is(name, 'unknown'))
    const names = (of: readonly ConsistencyLevel[]): string => of.map(({ name }) => name).join(', ')
    return {
      strongest: names(this.strongestKept()) || 'none',
      weakestBroken: names(broken) || 'none',
      ...(undecided.length === 0 ? {} : { undecided: names(undecided) }),
    }
  }

  private reasons(): readonly string[] {
    return [...this.verdicts].flatMap(([name, verdict]) =>
      verdict.valid === 'unknown' ? [`${name}: ${verdict.reason}`] : [],
    )
  }
}

export default {
  summary: 'the strongest consistency levels that the history satisfies, and the weakest that it violates',
  check: makeSpectrumChecker(casRegister),
  against: spectrum,
} satisfies CheckerPlugin
