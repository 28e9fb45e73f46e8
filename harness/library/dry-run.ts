/** Shows what a generator does, without a system. */
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import type { Generator } from '../plugin/generator.ts'
import { limit } from '../run/generators/limits.ts'
import { simulate } from '../run/simulate-calls.ts'

export interface DryRunOptions<C extends Call = Call> {
  /** The number of client threads; default 3. */
  readonly threads?: number
  /** Stops the generator after this many calls; default 1000. */
  readonly maxCalls?: number
  /** A stand-in for the client: returns the result of a call, or throws. Default: returns the call's own value. */
  readonly answer?: (call: C) => C['value']
}

const CALL_MS = 10

/**
 * Runs a generator on virtual time, where each call takes 10 ms. Use it to test a workload.
 * @returns the invocations in their order, each with its `process` and its `time` in ns
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { dryRun, repeat } from 'schism'
 *
 * const calls = await dryRun(repeat({ f: 'read', value: null }), { threads: 2, maxCalls: 3 })
 * assert.deepEqual(calls.map(({ time }) => time / 1e6), [0, 0, 10])
 * ```
 */
export const dryRun = async <C extends Call>(
  generator: Generator<C>,
  { threads = 3, maxCalls = 1000, answer = ({ value }) => value }: DryRunOptions<C> = {},
): Promise<readonly HistoryEvent<C>[]> => {
  const history = await simulate({
    threads,
    generator: limit(maxCalls, generator),
    invoke: (call) => ({ afterMs: CALL_MS, value: answer(call) }),
  })
  return [...history.operations()].map(({ invoke }) => invoke)
}
