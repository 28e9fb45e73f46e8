/**
 * Shrinks a nonlinearizable part to a minimal set of operations that still violates the model.
 *
 * Dropping operations freely would create false violations: without write 1, a correct read of 1 looks wrong. So each
 * operation is dropped together with everything that it may explain (`Model.explains`), or with its group
 * (`Model.group`). A search with a bounded budget checks each candidate.
 */
import type { Limits } from '../../core/checker.ts'
import type { Part, Primitive } from '../../core/model.ts'
import { withLimitFallback } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { NEVER } from '../../shared/part.ts'
import { createSearch, restrictProblem, runSearch, type SearchProblem } from './problem.ts'

/** The statistics of a search that found a violation. */
export interface FoundViolation {
  /** The index, in completion order, of the first completion that no linearization gets past. */
  readonly deepest: number
  readonly configurations: number
}

/**
 * Returns the operation numbers of a minimal violation, ascending. If the limits are exceeded, the result may not be
 * minimal.
 */
export const minimizeViolation = <S, O>(
  problem: SearchProblem<S, O>,
  { deepest, configurations }: FoundViolation,
  limits: Limits,
): readonly number[] => {
  const dependents = new Dependents(problem)
  const budget = 10_000 + 2 * configurations
  const violates = (kept: readonly number[]): boolean =>
    runSearch(createSearch(restrictProblem(problem, kept)), limits, budget) === 'violation'
  const all = problem.part.ops.map((_, number) => number)
  const truncated = withLimitFallback(
    () => cutAfterViolation(problem.part, deepest, dependents, violates),
    () => all,
  )
  return minimize(truncated, violates, (kept, dropped) => dependents.without(kept, dropped))
}

/**
 * Drops the operations invoked after the first impossible completion, and all operations that may depend on them. If
 * the rest no longer violates the model, tries a later cut.
 */
const cutAfterViolation = <S, O>(
  part: Part<O>,
  deepest: number,
  dependents: Dependents<S, O>,
  violates: (kept: readonly number[]) => boolean,
): number[] => {
  const all = part.ops.map((_, number) => number)
  for (let further = 0; deepest + further < part.returns.length; further = further * 4 + 1) {
    const cut = part.end[part.returns[deepest + further]!]!
    const after = all.filter((number) => part.start[number]! > cut)
    const kept = dependents.without(all, after)
    if (violates(kept)) return kept
  }
  return all
}

class Dependents<S, O> {
  constructor(private readonly problem: SearchProblem<S, O>) {}

  /**
   * Removes `dropped` from `kept`, along with all operations that may depend on them, transitively. A completed
   * operation that loses a cause is removed, and so are its dependents. An indeterminate operation that loses a cause
   * stays, because it need not take effect; only its later dependents are removed.
   */
  without(kept: readonly number[], dropped: readonly number[]): number[] {
    const { part, classes } = this.problem
    const removed = new Set(dropped)
    if (dropped.length === 1 && this.hasNoDependents(kept, dropped[0]!))
      return kept.filter((number) => !removed.has(number))
    const groups = new Set(dropped.map((number) => this.group(number)))
    const ungrouped = dropped.filter((number) => this.group(number) === undefined)
    const lostFrom = new Map(ungrouped.map((number) => [number, part.start[number]!]))
    for (let causes = new Map(lostFrom); causes.size > 0;) {
      const lost = this.lostByClass(causes)
      causes = new Map()
      for (const number of kept) {
        const from = lost.get(classes.of[number]!)
        if (from === undefined || from >= part.end[number]! || removed.has(number)) continue
        const group = this.group(number)
        if (group !== undefined) {
          groups.add(group)
          continue
        }
        const optional = part.end[number] === NEVER
        const at = optional ? Math.max(from, part.start[number]!) : part.start[number]!
        if (at >= (lostFrom.get(number) ?? NEVER)) continue
        if (!optional) removed.add(number)
        lostFrom.set(number, at)
        causes.set(number, at)
      }
    }
    groups.delete(undefined)
    return kept.filter((number) => !removed.has(number) && !groups.has(this.group(number)))
  }

  private group(number: number): Primitive | undefined {
    return this.problem.model.group?.(this.problem.part.ops[number]!)
  }

  private hasNoDependents(kept: readonly number[], number: number): boolean {
    const { part, classes, effects } = this.problem
    const explained = new Set(effects.of(classes.of[number]!))
    return kept.every(
      (other) => other === number || part.end[other]! < part.start[number]! || !explained.has(classes.of[other]!),
    )
  }

  /** Maps each operation class to the earliest position from which its operations may depend on a dropped operation. */
  private lostByClass(causes: ReadonlyMap<number, number>): Map<number, number> {
    const { classes, effects } = this.problem
    const lost = new Map<number, number>()
    for (const [cause, from] of causes)
      for (const effect of effects.of(classes.of[cause]!))
        if (from < (lost.get(effect) ?? NEVER)) lost.set(effect, from)
    return lost
  }
}
