/** Gives a user's workload the checkers that `schism check` and `schism/check` would use. */
import type { Checker } from '../../checkers/core/checker.ts'
import type { ModelCall } from '../judge/own-model.ts'
import {
  CHECKER_OPTION_NAMES,
  type CheckOptions,
  chooseCheckersByOptions,
  refuseUnknownOptions,
} from './check/prepare.ts'

/**
 * Loads checkers for the `checkers` of a workload's plan. The options are those of `assertValid`: a model of your own,
 * or the name of a built-in model or checker, and what to check about it.
 * @returns the checkers by their names in the verdict: one, or one for each level in `consistency`
 * @throws UsageError for an unknown name, or an option that this checker does not take
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { History, loadCheckers, unlimited } from 'schism'
 *
 * const history = History.from([
 *   { process: 0, type: 'invoke', f: 'read', value: null },
 *   { process: 0, type: 'ok', f: 'read', value: 5 },
 * ])
 * const { linearizable } = await loadCheckers({ model: 'counter', consistency: 'linearizable' })
 * assert.equal(linearizable?.(history, unlimited).valid, false)
 * const { counter } = await loadCheckers({ model: 'counter', initial: 5 })
 * assert.equal(counter?.(history, unlimited).valid, true)
 * await assert.rejects(loadCheckers({ model: 'counter', options: { reads: 'some' } }), /all or final/)
 * ```
 */
export const loadCheckers = async <State, Call extends ModelCall>(
  options: Omit<CheckOptions<State, Call>, 'timeoutMs' | 'store'>,
): Promise<Readonly<Record<string, Checker>>> => {
  refuseUnknownOptions(options, CHECKER_OPTION_NAMES)
  return chooseCheckersByOptions(options as CheckOptions)
}
