/**
 * Measures how stale the reads of each key are, in registers where every value is written once. It reports the smallest
 * k for which the history is k-atomic (Aiyer, Alvisi and Bazzi 2005: every read returns one of the last k values, in an
 * order that respects real time), and the smallest Δ for which it is Δ-atomic (Golab, Li and Shah 2011: no read returns
 * a value that had been overwritten for longer). k = 1 and Δ = 0 are linearizability.
 *
 * The checker decides k = 1 and k = 2 exactly. For a larger k it reports bounds, such as "at least 3, at most 5". A
 * violation is a read of a value that had not been written, or a read that is staler than the configured limit.
 */

import type { Checker, CheckerPlugin } from '../../core/checker.ts'
import type { Model } from '../../core/model.ts'
import { withRules } from '../../core/rule.ts'
import casRegister from '../../models/cas-register.ts'
import { objectRules } from '../../rules/registers.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { runWithinLimits } from '../../shared/limits.ts'
import { toRegisterColumns } from '../../shared/registers/registers.ts'
import { StalenessAnalysis, type StalenessBounds } from './staleness-analysis.ts'

export type { StalenessBounds } from './staleness-analysis.ts'

/** A checker that allows stale reads within `bounds`. A bound that is omitted is not enforced. */
export const boundedStaleness = (bounds: StalenessBounds, model: Model = casRegister as Model): Checker => {
  const settings = model.registers
  const isBounded = (bounds.versions ?? bounds.milliseconds) !== undefined
  return withRules([objectRules.phantom, isBounded && objectRules['too-stale']], (history, limits) => {
    if (settings === undefined) return { valid: 'unknown', reason: describeNoRegister(model) }
    return runWithinLimits(`the model ${model.name}`, () =>
      new StalenessAnalysis(toRegisterColumns(history, settings), bounds, limits).verdict(),
    )
  })
}

const describeNoRegister = ({ name }: Model): string => `staleness is judged for registers, and ${name} is none`

export default {
  summary: 'how many versions and milliseconds reads lag behind; a violation only if a limit is set',
  check: boundedStaleness({}),
  configurable: defineOptions(
    {
      versions: {
        type: 'integer',
        summary: 'a read may return one of the last N values; 1: only the last one',
        min: 1,
        max: 1_000_000_000,
        usually: 'any number',
      },
      milliseconds: {
        type: 'integer',
        summary: 'a read may return a value that was overwritten at most N ms ago',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        usually: 'any time',
      },
    },
    (bounds) => boundedStaleness(bounds),
  ),
  against: (model) => (model.registers === undefined ? describeNoRegister(model) : boundedStaleness({}, model)),
} satisfies CheckerPlugin
