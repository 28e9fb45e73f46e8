/**
 * Tries to decide one part of a history without the general search. Splits the part into independent objects, and uses
 * near-linear algorithms for queues, stacks, priority queues and sets in which no element is inserted twice.
 */
import type { Anomaly, Limits } from '../../../core/checker.ts'
import type { History } from '../../../core/history/history.ts'
import { getObjectModel, type Model, type Part } from '../../../core/model.ts'
import type { SetOp } from '../../../models/set.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { checkLimits } from '../../../shared/limits.ts'
import { minimize } from '../../../shared/minimize.ts'
import { restrictPart } from '../../../shared/part.ts'
import { filterIndices } from '../../../shared/sorting.ts'
import { explainViolation } from '../explain-violation.ts'
import { minimizeViolation } from '../minimize-violation.ts'
import { createProblem, createSearch, runSearch } from '../problem.ts'
import { findPartOrderError } from '../verify-order.ts'
import { type CollectionKind, decideOrderedCollection } from './decide-ordered.ts'
import { describeCollectionViolation } from './describe-violation.ts'
import { PeekHeuristics } from './peeks.ts'
import { decideSetByElement, type SetDecision } from './set-elements.ts'
import { decideGrowOnlySet } from './set-reads.ts'
import { splitByObject } from './split-by-object.ts'

/**
 * Either a function that proves a violation, or the parts that still need the search. No parts are left if the input is
 * linearizable.
 */
export type PartDecision<O> = { readonly prove: () => Anomaly } | { readonly left: readonly Part<O>[] }

export const decidePart = <S, O>(
  history: History,
  part: Part<O>,
  baseModel: Model<S, O>,
  limits: Limits,
): PartDecision<O> => {
  const model = getObjectModel(baseModel, part.key)
  const { collection } = model
  const undecided = (parts: readonly Part<O>[]): PartDecision<O> => ({
    left: parts.flatMap((one) => searchReduced(history, one, model, limits)),
  })
  if (collection === undefined) return undecided(splitByObject(part, model))
  // `Model.collection` guarantees the operation type, so these casts are safe.
  const decision =
    collection === 'set'
      ? decideSetPart(history, part as Part<never>, model as Model, limits)
      : decideOrderedPart(history, part as Part<never>, model as Model<unknown, never>, collection, limits)
  return 'left' in decision ? undecided((decision as { left: readonly Part<O>[] }).left) : decision
}

/**
 * Runs a short search on an incomplete reduction of the problem (`Model.reduced`), and returns what still needs the
 * full search. That is nothing if a linearization is found, the operations `reduced.certain` if they alone violate the
 * model, and otherwise all operations.
 */
const searchReduced = <S, O>(
  { columns: { index } }: History,
  part: Part<O>,
  model: Model<S, O>,
  limits: Limits,
): readonly Part<O>[] => {
  const reduced = model.reduced?.(part)
  if (reduced?.certain === undefined) return [part]
  const maxConfigurations = SHORT_SEARCH_CONFIGURATIONS + part.ops.length * 8
  const search = createSearch(createProblem(reduced.part, reduced.model))
  if (runSearch(search, limits, maxConfigurations) === 'linearizable') {
    const order = reduced.legalOrder(search.order()).map((op) => index[part.start[op]!]!)
    if (findPartOrderError(part, model, order, index) === undefined) return []
  }
  const certain = restrictPart(part, reduced.certain)
  const outcome = runSearch(createSearch(createProblem(certain, model)), limits, maxConfigurations)
  return [outcome === 'violation' ? certain : part]
}

const decideOrderedPart = (
  history: History,
  part: Part<CollectionOp>,
  model: Model<unknown, CollectionOp>,
  kind: CollectionKind,
  limits: Limits,
): PartDecision<CollectionOp> => {
  const others = filterIndices(part.ops.length, (op) => part.ops[op]!.f !== 'peek')
  if (others.length < part.ops.length) {
    // Peeks do not change the state, so a violation without the peeks is also a violation with them.
    const without = decideOrderedPart(history, restrictPart(part, others), model, kind, limits)
    return 'prove' in without ? without : { left: searchWithPeeks(part, model, kind, limits) }
  }
  const poll = (bytes: number): void => checkLimits(limits, bytes)
  const decision = decideOrderedCollection(part, kind, poll)
  if (decision === 'linearizable') return { left: [] }
  if (decision === 'undecided') return { left: [part] }
  const { units, takes } = decision
  const violates = (some: Part<CollectionOp>): boolean => {
    const answer = decideOrderedCollection(some, kind, poll)
    if (answer !== 'undecided') return answer !== 'linearizable'
    return (
      some.ops.length <= SHORT_SEARCH_OPERATIONS &&
      createSearch(createProblem(some, model)).run(SHORT_SEARCH_CONFIGURATIONS) === 'violation'
    )
  }
  const prove = (): Anomaly => {
    const unknown = takes ? filterIndices(part.ops.length, (op) => part.ops[op]!.f === 'take') : []
    const withUnknown = (some: readonly (readonly number[])[]): Part<CollectionOp> =>
      restrictPart(
        part,
        [...unknown, ...some.flat()].sort((a, b) => a - b),
      )
    const fewest = minimize(units, (some) => violates(withUnknown(some)))
    const proof = minimizeBySearch(withUnknown(fewest), model, limits)
    return createAnomaly(
      history,
      proof,
      describeCollectionViolation(history, proof, model) ?? explainViolation(history, proof, model),
    )
  }
  return { prove }
}

/**
 * Runs the two short searches of peeks.ts, and returns what still needs the full search. That is a few operations if
 * they violate the model, nothing if a linearization is found, and otherwise all operations.
 */
const searchWithPeeks = (
  part: Part<CollectionOp>,
  model: Model<unknown, CollectionOp>,
  kind: CollectionKind,
  limits: Limits,
): readonly Part<CollectionOp>[] => {
  const peeks = new PeekHeuristics(part, kind)
  if (!peeks.isUnique) return [part]
  const maxConfigurations = SHORT_SEARCH_CONFIGURATIONS + part.ops.length * 64
  const search = <S>(some: Part<CollectionOp>, by: Model<S, CollectionOp>) =>
    runSearch(createSearch(createProblem(some, by)), limits, maxConfigurations)
  const suspects = peeks.findSuspects()
  const suspectPart = suspects && restrictPart(part, suspects)
  if (suspectPart !== undefined && search(suspectPart, model) === 'violation') return [suspectPart]
  return search(part, peeks.guide(model)) === 'linearizable' ? [] : [part]
}

/** Short searches are limited to this many operations and configurations. */
const SHORT_SEARCH_OPERATIONS = 64
const SHORT_SEARCH_CONFIGURATIONS = 100_000

const decideSetPart = (history: History, part: Part<SetOp>, model: Model, limits: Limits): PartDecision<SetOp> => {
  const hasFullReads = part.ops.some(({ f }) => f === 'read')
  const setDecision: SetDecision<SetOp> = hasFullReads ? decideGrowOnlySet(part) : decideSetByElement(part)
  if ('undecided' in setDecision) return { left: setDecision.undecided }
  const prove = (): Anomaly => {
    const proof = minimizeBySearch(restrictPart(part, setDecision.impossible), model, limits)
    return createAnomaly(history, proof, explainViolation(history, proof, model))
  }
  return { prove }
}

/** Minimizes a violation. Returns the part unchanged if a short search cannot confirm the violation. */
const minimizeBySearch = <S, O>(part: Part<O>, model: Model<S, O>, limits: Limits): Part<O> => {
  const problem = createProblem(part, model)
  const search = createSearch(problem)
  return search.run(SHORT_SEARCH_CONFIGURATIONS) === 'violation'
    ? restrictPart(part, minimizeViolation(problem, search, limits))
    : part
}

const createAnomaly = (
  { columns: { index } }: History,
  proof: Part<unknown>,
  { type, summary }: { readonly type: string; readonly summary: string },
): Anomaly => ({ type, summary, ops: Array.from(proof.start, (at) => index[at]!) })
