/**
 * Based on Jepsen's `monotonic` workloads: clients append to lists one element at a time, and read a group of lists in
 * one transaction. A process must never see a list shrink, and there must be one order of all reads in which every list
 * only grows.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { monotonicChecker } from '../checkers/transactions/monotonic/index.ts'
import { defineWorkload } from '../harness/index.ts'
import { iterateRandomly, stream, type TransactionCall } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { selectAnomalyCheckers } from './shared/transactions.ts'

type MonotonicCall = TransactionCall<
  | readonly [kind: 'append', key: number, element: number]
  | readonly [kind: 'r', key: number, list: readonly number[] | null]
>

export default defineWorkload({
  summary: 'lists that only grow: does any client see one shrink, or grow in another order?',
  client: 'list-append',
  safe: [],
  promises: promiseLevelsByWorkload.monotonic,
  options: {
    'group-size': {
      type: 'integer',
      summary: 'lists that are read together',
      min: 1,
      max: 100,
      default: 3,
    },
    'appends-per-list': {
      type: 'integer',
      summary: 'appends before new lists are used',
      min: 1,
      max: 1_000_000,
      default: 50,
    },
    settle: settleTimeOption,
  },
  plan(context) {
    const { random, options } = context
    const lists = options['group-size']
    const appendsPerGroup = lists * options['appends-per-list']
    const randomStream = stream(random.fork('monotonic').seed)
    return withFinalReads(context, {
      generator: iterateRandomly<number, MonotonicCall>(randomStream, 0, (rng, appended) => {
        const kind = rng.int(0, 1)
        const index = rng.int(0, lists - 1)
        const first = Math.floor(appended / appendsPerGroup) * lists
        if (kind === 0)
          return [{ f: 'txn', value: [['append', first + index, (appended % appendsPerGroup) + 1]] }, appended + 1]
        const keys = Array.from({ length: lists }, (_, at) => first + ((index + at) % lists))
        return [{ f: 'txn', value: keys.map((key) => ['r', key, null] as const) }, appended]
      }),
      checkers: {
        ...selectAnomalyCheckers({ name: 'monotonic', check: monotonicChecker, type: 'list-append' }, context),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    })
  },
})
