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
import { indicesWhere } from '../../../shared/sorting.ts'
import { explainViolation } from '../explain-violation.ts'
import { minimizeViolation } from '../minimize-violation.ts'
import { createProblem, createSearch, runSearch } from '../problem.ts'
import { findPartOrderError } from '../verify-order.ts'
import { type CollectionKind, decideOrdered } from './decide-ordered.ts'
import { describeCollectionViolation } from './describe-violation.ts'
import { Peeks } from './peeks.ts'
import { decideElements, type SetDecision } from './set-elements.ts'
import { decideGrowOnlySet } from './set-reads.ts'
import { splitByObject } from './split-by-object.ts'

/** Either a violation, proved on demand, or the parts left for the search (none if the part is linearizable). */
export type PartDecision<O> =
  | { readonly prove: () => Anomaly }
  | { readonly left: readonly Part<O>[] }

export const decidePart = <S, O>(
  history: History,
  part: Part<O>,
  every: Model<S, O>,
  limits: Limits,
): PartDecision<O> => {
  const model = getObjectModel(every, part.key)
  const { collection } = model
  const undecided = (parts: readonly Part<O>[]): PartDecision<O> => ({
    left: parts.flatMap((one) => searchReduced(history, one, model, limits)),
  })
  if (collection === undefined) return undecided(splitByObject(part, model))
  // `Model.collection` guarantees the operation type, so these casts are safe.
  const settled =
    collection === 'set'
      ? decideSetPart(history, part as Part<never>, model as Model, limits)
      : decideOrderedPart(
          history,
          part as Part<never>,
          model as Model<unknown, never>,
          collection,
          limits,
        )
  return 'left' in settled ? undecided((settled as { left: readonly Part<O>[] }).left) : settled
}

/**
 * Runs a short search on an inexact reduction of the part (`Model.reduced`), and returns the parts that still need the full
 * search: none if it finds a linearization, only `reduced.certain` if those operations already violate the model, and
 * otherwise the whole part.
 */
const searchReduced = <S, O>(
  { columns: { index } }: History,
  part: Part<O>,
  model: Model<S, O>,
  limits: Limits,
): readonly Part<O>[] => {
  const reduced = model.reduced?.(part)
  if (reduced?.certain === undefined) return [part]
  const most = PATIENCE + part.ops.length * 8
  const search = createSearch(createProblem(reduced.part, reduced.model))
  if (runSearch(search, limits, most) === 'linearizable') {
    const order = reduced.legalOrder(search.order()).map((op) => index[part.start[op]!]!)
    if (findPartOrderError(part, model, order, index) === undefined) return []
  }
  const certain = restrictPart(part, reduced.certain)
  const outcome = runSearch(createSearch(createProblem(certain, model)), limits, most)
  return [outcome === 'violation' ? certain : part]
}

const decideOrderedPart = (
  history: History,
  part: Part<CollectionOp>,
  model: Model<unknown, CollectionOp>,
  kind: CollectionKind,
  limits: Limits,
): PartDecision<CollectionOp> => {
  const others = indicesWhere(part.ops.length, (op) => part.ops[op]!.f !== 'peek')
  if (others.length < part.ops.length) {
    // Peeks do not change the state, so a violation without the peeks is also a violation with them.
    const without = decideOrderedPart(history, restrictPart(part, others), model, kind, limits)
    return 'prove' in without ? without : { left: searchWithPeeks(part, model, kind, limits) }
  }
  const poll = (bytes: number): void => checkLimits(limits, bytes)
  const decision = decideOrdered(part, kind, poll)
  if (decision === 'linearizable') return { left: [] }
  if (decision === 'undecided') return { left: [part] }
  const { units, takes } = decision
  const violates = (some: Part<CollectionOp>): boolean => {
    const answer = decideOrdered(some, kind, poll)
    if (answer !== 'undecided') return answer !== 'linearizable'
    return (
      some.ops.length <= FEW &&
      createSearch(createProblem(some, model)).run(PATIENCE) === 'violation'
    )
  }
  const prove = (): Anomaly => {
    const unknown = takes ? indicesWhere(part.ops.length, (op) => part.ops[op]!.f === 'take') : []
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
 * Runs the two short searches of peeks.ts. Returns a small part that violates the model, no parts if a linearization is
 * found, or otherwise the whole part.
 */
const searchWithPeeks = (
  part: Part<CollectionOp>,
  model: Model<unknown, CollectionOp>,
  kind: CollectionKind,
  limits: Limits,
): readonly Part<CollectionOp>[] => {
  const peeks = new Peeks(part, kind)
  if (!peeks.isUnique) return [part]
  const most = PATIENCE + part.ops.length * 64
  const search = <S>(some: Part<CollectionOp>, by: Model<S, CollectionOp>) =>
    runSearch(createSearch(createProblem(some, by)), limits, most)
  const suspects = peeks.findSuspects()
  const few = suspects && restrictPart(part, suspects)
  if (few !== undefined && search(few, model) === 'violation') return [few]
  return search(part, peeks.guide(model)) === 'linearizable' ? [] : [part]
}

/** Limits for short searches: FEW counts operations, PATIENCE counts configurations. */
const FEW = 64
const PATIENCE = 100_000

const decideSetPart = (
  history: History,
  part: Part<SetOp>,
  model: Model,
  limits: Limits,
): PartDecision<SetOp> => {
  const whole = part.ops.some(({ f }) => f === 'read')
  const remainder: SetDecision<SetOp> = whole ? decideGrowOnlySet(part) : decideElements(part)
  if ('undecided' in remainder) return { left: remainder.undecided }
  const prove = (): Anomaly => {
    const proof = minimizeBySearch(restrictPart(part, remainder.impossible), model, limits)
    return createAnomaly(history, proof, explainViolation(history, proof, model))
  }
  return { prove }
}

/** Minimizes a violation. Returns the part unchanged if a short search cannot confirm the violation. */
const minimizeBySearch = <S, O>(part: Part<O>, model: Model<S, O>, limits: Limits): Part<O> => {
  const asked = createProblem(part, model)
  const search = createSearch(asked)
  return search.run(PATIENCE) === 'violation'
    ? restrictPart(part, minimizeViolation(asked, search, limits))
    : part
}

const createAnomaly = (
  { columns: { index } }: History,
  proof: Part<unknown>,
  { type, summary }: { readonly type: string; readonly summary: string },
): Anomaly => ({ type, summary, ops: Array.from(proof.start, (at) => index[at]!) })
