/**
 * Explains violations of linearizability for reports: the longest valid order of operations, and which weaker
 * consistency levels the history satisfies. Runs after the verdict and never changes it. Explanations that exceed the
 * limits or their budget are left out.
 */
import type { Checker, Limits } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import type { Model } from '../../checkers/core/model.ts'
import type { LongestPrefix } from '../../checkers/strong-consistency/linearizable/longest-prefix.ts'
import type { Placement, VerdictRecord } from '../../results/contracts/run.ts'
import { type Confine, createFollowUp, type FollowUp } from './limits.ts'

/** A partial linearization is cut to this many operations, keeping those closest to the violation. */
const ORDERED_MAX = 10_000

/** Adds explanations to a violation that a model-based checker found. @param steps the budget of each */
export const explainViolation = async (
  verdict: VerdictRecord,
  checkers: Readonly<Record<string, Checker>>,
  history: History,
  limits: Limits,
  steps = Number.POSITIVE_INFINITY,
  confine?: Confine,
): Promise<VerdictRecord> => {
  const followUp = createFollowUp(limits, steps, confine)
  const [found] = Object.entries(checkers).flatMap(([name, { model }]) =>
    verdict.checkers[name]?.valid === false && model !== undefined ? [{ name, model }] : [],
  )
  if (found === undefined) return verdict
  const suspect = verdict.anomalies.find(({ checker }) => checker === found.name)?.ops.at(-1)
  const partial = verdict.witness === undefined ? await findPartialOrder(found.model, history, followUp, suspect) : {}
  return { ...verdict, ...partial, ...(await findPlacement(found.model, history, followUp)) }
}

const findPartialOrder = async (
  model: Model,
  history: History,
  followUp: FollowUp,
  suspect: number | undefined,
): Promise<Pick<VerdictRecord, 'witness'>> => {
  const { findWitness } = await import('../../checkers/strong-consistency/linearizable/witness.ts')
  const found = followUp((limits) => findWitness(history, model, limits, suspect))
  return found.valid === false ? { witness: { ...found, partial: bounded(found.partial) } } : {}
}

const bounded = (partial: LongestPrefix): LongestPrefix => {
  const before = partial.ops.length - ORDERED_MAX
  return before <= 0 ? partial : { ...partial, ops: partial.ops.slice(before), before }
}

const findPlacement = async (
  model: Model,
  history: History,
  followUp: FollowUp,
): Promise<{ readonly placement?: Placement }> => {
  const { default: spectrum } = await import('../../checkers/weak-consistency/spectrum/index.ts')
  const place = spectrum.against(model)
  if (typeof place === 'string') return {}
  const { valid, stats, ...rest } = followUp((limits) => place(history, limits))
  if (valid !== false) return {}
  const text = (name: string): string => String(stats?.[name] ?? '')
  return {
    placement: {
      strongest: text('strongest'),
      weakestBroken: text('weakestBroken'),
      ...(stats?.undecided === undefined ? {} : { undecided: text('undecided') }),
      anomalies: 'anomalies' in rest ? rest.anomalies : [],
    },
  }
}
