/**
 * Reduces a part that is not linearizable to a minimal set of operations that still violates the model. An
 * operation is removed with everything that it may explain (`Model.explains`), or with its group (`Model.group`),
 * so that the rest does not violate the model only because it is incomplete.
 */
import type { Limits } from '../../core/checker.ts'
import type { Part, Primitive } from '../../core/model.ts'
import { unlessOutOfLimits } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { NEVER } from '../../shared/part.ts'
import { createSearch, type Problem, restrictProblem, runSearch } from './problem.ts'

export interface FoundViolation {
  /** The first return that no linearization passes. */
  readonly deepest: number
  readonly configurations: number
}

/** Numbers of the remaining operations, ascending. Beyond the limits the set is not minimal. */
export const minimizeViolation = <S, O>(
  whole: Problem<S, O>,
  { deepest, configurations }: FoundViolation,
  limits: Limits,
): readonly number[] => {
  const dependents = new Dependents(whole)
  const budget = 10_000 + 2 * configurations
  const violates = (kept: readonly number[]): boolean =>
    runSearch(createSearch(restrictProblem(whole, kept)), limits, budget) === 'violation'
  const all = whole.part.ops.map((_, number) => number)
  const begun = unlessOutOfLimits(
    () => cutAfterViolation(whole.part, deepest, dependents, violates),
    () => all,
  )
  return minimize(begun, violates, (kept, dropped) => dependents.without(kept, dropped))
}

/**
 * The operations invoked before the first return that no linearization passes, without those that later ones
 * may explain. If these are needed for the violation, a later cut is tried.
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
  constructor(private readonly whole: Problem<S, O>) {}

  /**
   * The operations of `kept` that remain without `dropped` and everything that these may explain. A completed
   * operation that goes takes all its effects with it. An indeterminate one may stay and merely not take
   * effect, so that only its effects from that position on go.
   */
  without(kept: readonly number[], dropped: readonly number[]): number[] {
    const { part, classes } = this.whole
    const gone = new Set(dropped)
    if (dropped.length === 1 && this.isIdle(kept, dropped[0]!))
      return kept.filter((number) => !gone.has(number))
    const groups = new Set(dropped.map((number) => this.group(number)))
    const alone = dropped.filter((number) => this.group(number) === undefined)
    const lostFrom = new Map(alone.map((number) => [number, part.start[number]!]))
    for (let causes = new Map(lostFrom); causes.size > 0; ) {
      const lost = this.lostByClass(causes)
      causes = new Map()
      for (const number of kept) {
        const from = lost.get(classes.of[number]!)
        if (from === undefined || from >= part.end[number]! || gone.has(number)) continue
        const group = this.group(number)
        if (group !== undefined) {
          groups.add(group)
          continue
        }
        const optional = part.end[number] === NEVER
        const at = optional ? Math.max(from, part.start[number]!) : part.start[number]!
        if (at >= (lostFrom.get(number) ?? NEVER)) continue
        if (!optional) gone.add(number)
        lostFrom.set(number, at)
        causes.set(number, at)
      }
    }
    groups.delete(undefined)
    return kept.filter((number) => !gone.has(number) && !groups.has(this.group(number)))
  }

  private group(number: number): Primitive | undefined {
    return this.whole.model.group?.(this.whole.part.ops[number]!)
  }

  private isIdle(kept: readonly number[], number: number): boolean {
    const { part, classes, effects } = this.whole
    const explained = new Set(effects.of(classes.of[number]!))
    return kept.every(
      (other) =>
        other === number ||
        part.end[other]! < part.start[number]! ||
        !explained.has(classes.of[other]!),
    )
  }

  /** By class: the position from which on it may lack one of its causes. */
  private lostByClass(causes: ReadonlyMap<number, number>): Map<number, number> {
    const { classes, effects } = this.whole
    const lost = new Map<number, number>()
    for (const [cause, from] of causes)
      for (const effect of effects.of(classes.of[cause]!))
        if (from < (lost.get(effect) ?? NEVER)) lost.set(effect, from)
    return lost
  }
}
