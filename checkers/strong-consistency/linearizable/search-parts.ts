/**
 * Searches the parts of a history that no faster rule decided. The parts take turns with growing budgets, so
 * that a hard part does not hide an easy violation. The first violation ends the search.
 */
import type { Model } from '../../core/model.ts'
import type { SearchLimits } from '../../shared/limits.ts'
import {
  createClassifiedProblem,
  createSearch,
  type SearchProblem,
  type SubhistoryWithOperationClasses,
} from './problem.ts'
import type { LinearizationSearch } from './search.ts'
import { countOpenEntries } from './search-plan.ts'

/** A function that builds the operations of an undecided key. It is called only when the search reaches that key. */
export type UndecidedPart<O> = () => SubhistoryWithOperationClasses<O>

/** The result of searching all keys. If neither `violation` nor `reason` is set, every key is linearizable. */
export interface SearchResult<S, O> {
  readonly configurations: number
  readonly violation?: SearchedPart<S, O>
  /** Why the search had to stop, and how far it got. */
  readonly reason?: string
}

interface SearchedPart<S, O> {
  readonly problem: SearchProblem<S, O>
  readonly search: LinearizationSearch
}

/**
 * Keys are searched in turns. These are the budget of the first turn, in configurations, and its growth factor per
 * turn.
 */
const FIRST_TURN = 1024
const GROWTH = 8
/** The limits are checked once per this many configurations, which take about a millisecond. */
const CONFIGURATIONS_PER_POLL = 1024

/**
 * Searches the undecided keys in turns, until one violates the model, all are linearizable, or a limit is exceeded.
 * @param keys the number of keys in the history, including those already decided
 * @param heldBytes the memory that the history already uses
 */
export const searchParts = <S, O>(
  parts: readonly UndecidedPart<O>[],
  model: Model<S, O>,
  limits: SearchLimits,
  keys: number,
  heldBytes: number,
): SearchResult<S, O> => {
  const undecided = new Map<UndecidedPart<O>, SearchedPart<S, O> | undefined>(parts.map((part) => [part, undefined]))
  let configurations = 0
  let bytes = heldBytes
  const stop = (reason: string): SearchResult<S, O> => {
    const progress = describeProgress([...undecided.values()], keys)
    return { configurations, reason: `${reason}: ${progress}` }
  }
  for (let turn = FIRST_TURN; undecided.size > 0; turn *= GROWTH)
    for (const [part, resumed] of undecided) {
      let searched = resumed
      if (searched === undefined) {
        const classified = part()
        // Check the memory limit before building the search plan, which is by far the largest table.
        const reason = limits.exceeded(bytes + countOpenEntries(classified.part) * 8)
        if (reason !== undefined) return stop(reason)
        const problem = createClassifiedProblem(classified, model)
        searched = { problem, search: createSearch(problem) }
        undecided.set(part, searched)
      } else bytes -= searched.search.bytes
      const { search } = searched
      const before = resumed === undefined ? 0 : search.configurations
      const reason = searchFor(turn, search, limits, bytes)
      configurations += search.configurations - before
      if (reason !== undefined) return stop(reason)
      const outcome = search.run(0)
      if (outcome === 'violation') return { configurations, violation: searched }
      if (outcome === 'linearizable') undecided.delete(part)
      else bytes += search.bytes
    }
  return { configurations }
}

/** Runs the search for `budget` more configurations. Returns the reason if a limit stopped it. */
const searchFor = (
  budget: number,
  search: LinearizationSearch,
  limits: SearchLimits,
  heldBytes: number,
): string | undefined => {
  const until = search.configurations + budget
  while (search.run(0) === 'undecided' && search.configurations < until) {
    const reason = limits.exceeded(heldBytes + search.bytes) ?? limits.spend?.(0)
    if (reason !== undefined) return reason
    const before = search.steps
    search.run(CONFIGURATIONS_PER_POLL)
    limits.spend?.(search.steps - before)
  }
  return undefined
}

/**
 * Describes how far the search got, such as "2 of 6 keys undecided; hardest: key x, 40 of 100 completions put in
 * order".
 */
const describeProgress = <S, O>(undecided: readonly (SearchedPart<S, O> | undefined)[], keys: number): string => {
  const [hardest] = undecided
    .filter((part) => part !== undefined)
    .toSorted((a, b) => b.search.configurations - a.search.configurations)
  const count = `${undecided.length} of ${keys} keys undecided`
  if (hardest === undefined) return count
  const { key, returns } = hardest.problem.part
  const name = key === undefined ? 'the object' : `key ${key}`
  return `${count}; hardest: ${name}, ${hardest.search.deepest} of ${returns.length} completions put in order`
}
