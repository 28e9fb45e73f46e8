/**
 * Searches the parts of a history that no faster rule decided. The parts take turns with growing budgets, so
 * that a hard part does not hide an easy violation. The first violation ends the search.
 */
import type { Limits } from '../../core/checker.ts'
import type { Model } from '../../core/model.ts'
import { type Classified, createClassifiedProblem, createSearch, type Problem } from './problem.ts'
import type { Search } from './search.ts'
import { countOpenEntries } from './search-plan.ts'

/** Creates a part when its first turn comes. */
export type UndecidedPart<O> = () => Classified<O>

/** If neither `violation` nor `reason` is set, every part is linearizable. */
export interface SearchResult<S, O> {
  readonly configurations: number
  readonly violation?: SearchedPart<S, O>
  /** Why the search had to stop, and how far it got. */
  readonly reason?: string
}

interface SearchedPart<S, O> {
  readonly problem: Problem<S, O>
  readonly search: Search
}

/** A part's budget for its first turn, in configurations, and the factor by which it grows each turn. */
const FIRST_TURN = 1024
const GROWTH = 8
/** Configurations between two checks of the limits: about a millisecond. */
const STEP = 1024

/**
 * @param keys number of parts in the history, including decided parts
 * @param heldBytes memory already used by the history and its parts
 */
export const searchParts = <S, O>(
  parts: readonly UndecidedPart<O>[],
  model: Model<S, O>,
  limits: Limits,
  keys: number,
  heldBytes: number,
): SearchResult<S, O> => {
  const undecided = new Map<UndecidedPart<O>, SearchedPart<S, O> | undefined>(
    parts.map((part) => [part, undefined]),
  )
  let configurations = 0
  let bytes = heldBytes
  const stop = (reason: string): SearchResult<S, O> => {
    const progress = describeProgress([...undecided.values()], keys)
    return { configurations, reason: `${reason}: ${progress}` }
  }
  for (let turn = FIRST_TURN; undecided.size > 0; turn *= GROWTH)
    for (const [part, begun] of undecided) {
      let searched = begun
      if (searched === undefined) {
        const laidOut = part()
        // The plan is by far the largest table before the search begins.
        const reason = limits.exceeded(bytes + countOpenEntries(laidOut.part) * 8)
        if (reason !== undefined) return stop(reason)
        const problem = createClassifiedProblem(laidOut, model)
        searched = { problem, search: createSearch(problem) }
        undecided.set(part, searched)
      } else bytes -= searched.search.bytes
      const { search } = searched
      const before = begun === undefined ? 0 : search.configurations
      const reason = searchFor(turn, search, (held) => limits.exceeded(bytes + held))
      configurations += search.configurations - before
      if (reason !== undefined) return stop(reason)
      const outcome = search.run(0)
      if (outcome === 'violation') return { configurations, violation: searched }
      if (outcome === 'linearizable') undecided.delete(part)
      else bytes += search.bytes
    }
  return { configurations }
}

/** Searches for one turn. @returns the reason if the limits ended it */
const searchFor = (
  turn: number,
  search: Search,
  exceeded: (bytes: number) => string | undefined,
): string | undefined => {
  const until = search.configurations + turn
  while (search.run(0) === 'undecided' && search.configurations < until) {
    const reason = exceeded(search.bytes)
    if (reason !== undefined) return reason
    search.run(STEP)
  }
  return undefined
}

/** "2 of 6 keys undecided; hardest: key x, 40 of 100 completions put in order" */
const describeProgress = <S, O>(
  undecided: readonly (SearchedPart<S, O> | undefined)[],
  keys: number,
): string => {
  const [hardest] = undecided
    .filter((part) => part !== undefined)
    .toSorted((a, b) => b.search.configurations - a.search.configurations)
  const count = `${undecided.length} of ${keys} keys undecided`
  if (hardest === undefined) return count
  const { key, returns } = hardest.problem.part
  const place = key === undefined ? 'the object' : `key ${key}`
  return `${count}; hardest: ${place}, ${hardest.search.deepest} of ${returns.length} completions put in order`
}
