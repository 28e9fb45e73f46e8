/**
 * Shrinks a violation of sequential consistency to a minimal set of operations. Each operation is dropped together with
 * all operations that may depend on it. Otherwise, dropping a write would make a correct read look wrong.
 */
import type { Limits } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { checkLimits, withLimitFallback } from '../../shared/limits.ts'
import { minimize, restrictHistory } from '../../shared/minimize.ts'
import { toRegisterColumns } from '../../shared/registers/registers.ts'
import { AlternatingSearch, decideByBlocks, withStepLimit } from './decide-sequential.ts'
import { DependentOperations, groupByProcess } from './program.ts'

/** The time budget for checking one candidate subset, counted in limit checks. */
const POLLS_PER_CANDIDATE = 64

/**
 * Returns the invocation positions of a minimal violation, ascending. If the limits are exceeded, the result may not be
 * minimal.
 */
export const minimizeContradiction = <S, O>(
  history: History,
  model: Model<S, O>,
  core: readonly number[],
  limits: Limits,
): readonly number[] => {
  const { history: small, from } = restrictHistory(history, core)
  const program = groupByProcess(small, model)
  const positionOf = program.start.map((position) => from[position]!)
  const dependents = new DependentOperations(program)
  const violates = (ops: readonly number[]): boolean => {
    checkLimits(limits, 0)
    const rest = restrictHistory(
      history,
      Array.from(ops, (op) => positionOf[op]!),
    )
    return contradicts(rest.history, model, withStepLimit(limits, POLLS_PER_CANDIDATE))
  }
  const all = program.ops.map((_, op) => op)
  const kept = minimize(all, violates, (some, dropped) => dependents.without(some, dropped))
  return kept.map((op) => positionOf[op]!)
}

/** Whether a small history is certainly not sequentially consistent. */
const contradicts = <S, O>(history: History, model: Model<S, O>, limits: Limits): boolean =>
  withLimitFallback(
    () => {
      if (model.registers !== undefined) {
        const outcome = decideByBlocks(toRegisterColumns(history, model.registers), limits)
        if (typeof outcome !== 'string') return !outcome.valid
      }
      return !new AlternatingSearch(groupByProcess(history, model), limits, '').run().valid
    },
    () => false,
  )
