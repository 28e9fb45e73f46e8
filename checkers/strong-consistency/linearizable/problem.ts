/**
 * A search problem holds the operations on one object, the model, and lookup tables derived from both. Minimization
 * creates many subproblems, which share these tables.
 */
import { getObjectModel, type Model, type Part } from '../../core/model.ts'
import { checkLimits, type SearchLimits, spendSteps } from '../../shared/limits.ts'
import { classifyOperations, type OperationClasses, restrictPart } from '../../shared/part.ts'
import { OperationDependencies } from './effects.ts'
import { InternedModel } from './machine.ts'
import { RegisterValues } from './register-values.ts'
import { LinearizationSearch, type PruningRules, type SearchOutcome } from './search.ts'
import { planSearch } from './search-plan.ts'

export interface SearchProblem<S, O> {
  readonly part: Part<O>
  readonly model: Model<S, O>
  readonly classes: OperationClasses<O>
  readonly effects: OperationDependencies<S, O>
  readonly machine: InternedModel<S, O>
}

export type SubhistoryWithOperationClasses<O> = Pick<SearchProblem<never, O>, 'part' | 'classes'>

export const createProblem = <S, O>(part: Part<O>, model: Model<S, O>): SearchProblem<S, O> =>
  createClassifiedProblem({ part, classes: classifyOperations(part, model) }, model)

export const createClassifiedProblem = <S, O>(
  { part, classes }: SubhistoryWithOperationClasses<O>,
  baseModel: Model<S, O>,
): SearchProblem<S, O> => {
  const model = getObjectModel(baseModel, part.key)
  return {
    part,
    model,
    classes,
    effects: new OperationDependencies(classes, model),
    machine: new InternedModel(model, classes.ops),
  }
}

/** Restricts the problem to the operations in `keep`, which must be ascending. */
export const restrictProblem = <S, O>(problem: SearchProblem<S, O>, keep: readonly number[]): SearchProblem<S, O> => {
  const of = Int32Array.from(keep, (op) => problem.classes.of[op]!)
  return { ...problem, part: restrictPart(problem.part, keep), classes: { ...problem.classes, of } }
}

export const createSearch = <S, O>(of: SearchProblem<S, O>, rules?: PruningRules): LinearizationSearch => {
  const { part, classes, effects, machine, model } = of
  const reduced = model.reduced?.(part)
  if (reduced !== undefined && reduced.certain === undefined)
    return createSearch(createProblem(reduced.part, reduced.model), rules)
  const plan = planSearch(part, classes, effects)
  const isRegister = model.registers !== undefined
  return new LinearizationSearch(
    plan,
    machine,
    rules,
    isRegister ? () => new RegisterValues(plan, classes, model) : undefined,
  )
}

/** Returns the linearization that a search found, as operation numbers. */
export const getFoundOrder = <S, O>({ part, model }: SearchProblem<S, O>, search: LinearizationSearch): number[] => {
  const order = search.order()
  const reduced = model.reduced?.(part)
  return reduced === undefined || reduced.certain !== undefined ? order : reduced.legalOrder(order)
}

/**
 * Runs the search until the outcome is known, or for about `maxConfigurations` configurations.
 * @throws LimitExceededError
 */
export const runSearch = (
  search: LinearizationSearch,
  limits: SearchLimits,
  maxConfigurations = Number.POSITIVE_INFINITY,
): SearchOutcome => {
  while (search.run(0) === 'undecided' && search.configurations < maxConfigurations) {
    checkLimits(limits, search.bytes)
    spendSteps(limits, 0)
    const before = search.steps
    search.run(1024)
    // These steps may have decided the search, so they only count against further ones.
    limits.spend?.(search.steps - before)
  }
  return search.run(0)
}
