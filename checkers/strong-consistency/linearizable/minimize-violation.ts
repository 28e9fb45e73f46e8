/**
 * Shrinks a nonlinearizable part to a minimal set of operations that still violates the model.
 *
 * Dropping operations freely would create false violations: without write 1, a correct read of 1 looks wrong. So each
 * operation is dropped together with everything that it may explain (`Model.explains`), or with its group (`Model.group`). A
 * search with a bounded budget checks each candidate.
 */
import type { Limits } from '../../core/checker.ts'
import type { Part, Primitive } from '../../core/model.ts'
import { unlessOutOfLimits } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { NEVER } from '../../shared/part.ts'
import { createSearch, type Problem, restrictProblem, runSearch } from './problem.ts'

export interface FoundViolation {
  /** The first return that no linearization gets past. */
  readonly deepest: number
  readonly configurations: number
}

/** Returns the remaining operation numbers, ascending. If the limits are reached, the result may not be minimal. */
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
 * Drops the operations invoked after the first impossible return, and everything that they may explain. If the rest no
 * longer violates the model, tries a later cut.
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
   * Removes `dropped` from `kept`, along with everything that the dropped operations may explain, transitively. A completed
   * operation that loses a cause is removed with all its effects. An indeterminate operation that loses a cause stays,
   * because it need not take effect; only its effects from that position on are removed.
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

  /** By class: the earliest position from which its operations may be missing a cause. */
  private lostByClass(causes: ReadonlyMap<number, number>): Map<number, number> {
    const { classes, effects } = this.whole
    const lost = new Map<number, number>()
    for (const [cause, from] of causes)
      for (const effect of effects.of(classes.of[cause]!))
        if (from < (lost.get(effect) ?? NEVER)) lost.set(effect, from)
    return lost
  }
}
