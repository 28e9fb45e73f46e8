/**
 * Shrinks a nonlinearizable part to a minimal set of operations that still violates the model.
 *
 * Dropping operations freely would create false violations: without write 1, a correct read of 1 looks wrong. So each
 * operation is dropped together with everything that it may explain (`Model.explains`), or with its group
 * (`Model.group`). A search checks each candidate. All these searches share a budget that grows with the first one.
 */
import type { Limits } from '../../core/checker.ts'
import type { Part, Primitive } from '../../core/model.ts'
import { spendSteps, withLimitFallback, withSearchBudget } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { NEVER } from '../../shared/part.ts'
import { createSearch, restrictProblem, runSearch, type SearchProblem } from './problem.ts'

/** The statistics of a search that found a violation. */
export interface FoundViolation {
  /** The index, in completion order, of the first completion that no linearization gets past. */
  readonly deepest: number
  readonly configurations: number
}

/** A proof with more causes than this is long in any case, and is not worth many searches. */
const MAX_CAUSES = 64

/**
 * Returns the operation numbers of a minimal violation, ascending. It may not be minimal if the limits or the budget
 * are exceeded, or if it is long.
 */
export const minimizeViolation = <S, O>(
  problem: SearchProblem<S, O>,
  { deepest, configurations }: FoundViolation,
  limits: Limits,
): readonly number[] => {
  const all = problem.part.ops.map((_, number) => number)
  const isLong = hasManyCauses(problem, deepest)
  const effort = configurations + all.length
  const budget = withSearchBudget(limits, isLong ? 20_000 + 4 * effort : 1_000_000 + 64 * effort)
  /** Returns the position of the first completion that is impossible among these operations, if it finds one. */
  const findImpossible = (kept: readonly number[]): number | undefined => {
    spendSteps(budget, kept.length)
    const candidate = restrictProblem(problem, kept)
    const search = createSearch(candidate)
    if (runSearch(search, budget, 10_000 + 2 * configurations) !== 'violation') return undefined
    return candidate.part.end[candidate.part.returns[search.deepest]!] ?? NEVER
  }
  if (isLong) return dropReads(problem, deepest, findImpossible)
  const dependents = new Dependents(problem)
  const violates = (kept: readonly number[]): boolean => findImpossible(kept) !== undefined
  const truncated = withLimitFallback(
    () => cutAfterViolation(problem.part, deepest, dependents, violates),
    () => all,
  )
  return minimize(truncated, violates, (kept, dropped) => dependents.without(kept, dropped))
}

/**
 * Whether the first impossible operation may depend on many others, as in a counter or in any model without `explains`.
 * Each candidate without one of them would lose that operation too, so trying them would take quadratic time in vain.
 */
const hasManyCauses = <S, O>({ model, part, classes }: SearchProblem<S, O>, deepest: number): boolean => {
  // With these members, `deepest` is only near the first impossible completion.
  if ((model.registers ?? model.growing ?? model.reduced ?? model.group) !== undefined) return false
  const stuck = part.returns[deepest]!
  const causes = part.ops.filter(
    (op, number) =>
      part.start[number]! < part.end[stuck]! &&
      classes.pure[classes.of[number]!] === 0 &&
      (model.explains?.(op, part.ops[stuck]!) ?? true),
  )
  return causes.length > MAX_CAUSES
}

/**
 * Keeps all updates that were invoked before the first impossible completion, and only the reads that it needs. A later
 * completion may lack its causes then, so it does not count as a violation.
 */
const dropReads = <S, O>(
  { part, classes }: SearchProblem<S, O>,
  deepest: number,
  findImpossible: (kept: readonly number[]) => number | undefined,
): readonly number[] => {
  const stuck = part.returns[deepest]!
  const cut = part.end[stuck]!
  const begun = [...part.ops.keys()].filter((number) => part.start[number]! < cut)
  const isRead = (number: number): boolean => number !== stuck && classes.pure[classes.of[number]!] === 1
  const withReads = (reads: readonly number[]): readonly number[] => {
    const chosen = new Set(reads)
    return begun.filter((number) => !isRead(number) || chosen.has(number))
  }
  const violates = (reads: readonly number[]): boolean => (findImpossible(withReads(reads)) ?? NEVER) <= cut
  const needsNoRead = withLimitFallback(
    () => violates([]),
    () => false,
  )
  return withReads(needsNoRead ? [] : minimize(begun.filter(isRead), violates))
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
    const earliest = new Map<readonly number[], number>()
    for (const [cause, from] of causes) {
      const explained = effects.of(classes.of[cause]!)
      if (from < (earliest.get(explained) ?? NEVER)) earliest.set(explained, from)
    }
    for (const [explained, from] of earliest)
      for (const effect of explained) if (from < (lost.get(effect) ?? NEVER)) lost.set(effect, from)
    return lost
  }
}
