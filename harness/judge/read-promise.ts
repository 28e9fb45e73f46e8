/** Reads the name of a promise, in the same way for every command, the library and `schism.config.ts`. */
import { resolveIsolationLevel } from '../../checkers/shared/isolation-lattice.ts'
import {
  type ConsistencyModel,
  consistencyModels,
  dropBound,
  findNearestPromise,
  parseStalenessBound,
} from '../../checkers/shared/promises.ts'
import { formatDidYouMean } from '../base/suggestion.ts'

/**
 * Returns the promise that a user has named, or else the text of the usage error.
 * @param otherNames what else the caller accepts, for the hint
 */
export const readPromise = (
  text: string,
  otherNames: readonly string[] = [],
): { readonly promise: ConsistencyModel } | { readonly problem: string } => {
  if (dropBound(text) === 'bounded-staleness')
    return parseStalenessBound(text) === undefined
      ? {
          problem:
            'expected a bound, as in bounded-staleness:500ms, bounded-staleness:3-versions or bounded-staleness:5s:3-versions',
        }
      : { promise: text as ConsistencyModel }
  const name = resolveIsolationLevel(text) ?? text
  const promise = consistencyModels.find((one) => one === name)
  return promise === undefined
    ? { problem: `unknown${formatDidYouMean(text, [...consistencyModels, ...otherNames])}` }
    : { promise }
}

/** The last sentence of a refusal. It is empty if only stronger or unrelated promises can be judged. */
export const suggestNearestPromise = (promise: string, canJudge: (other: ConsistencyModel) => boolean): string => {
  const nearest = findNearestPromise(promise, canJudge)
  return nearest === undefined ? '' : `. The nearest promise that it can judge: --promise ${nearest}`
}
