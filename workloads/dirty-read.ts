/**
 * Jepsen's `dirty-reads` workload for Galera: each write transaction sets all rows to one new value, and each read
 * transaction reads all rows. A read must not see a value from an aborted transaction, or values from two different
 * transactions.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { dirtyReadChecker } from '../checkers/transactions/dirty-read.ts'
import { defineWorkload, type RwRegisterCall } from '../harness/index.ts'
import { iterateRandomly, stream } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { selectAnomalyCheckers } from './shared/transactions.ts'

export default defineWorkload({
  summary: 'rows that are always written together: does any read see half a transaction, or an aborted one?',
  client: 'rw-register',
  safe: [],
  promises: promiseLevelsByWorkload['dirty-read'],
  options: {
    rows: {
      type: 'integer',
      summary: 'rows that each transaction writes',
      min: 2,
      max: 1000,
      default: 4,
    },
    settle: settleTimeOption,
  },
  plan(context) {
    const { random, options } = context
    const rows = options.rows
    const randomStream = stream(random.fork('dirty-read').seed)
    return withFinalReads(context, {
      generator: iterateRandomly<number, RwRegisterCall>(randomStream, 1, (rng, nextValue) => {
        const kind = rng.int(0, 1)
        const from = rng.int(0, rows - 1)
        const keys = Array.from({ length: rows }, (_, index) => (from + index) % rows)
        return kind === 0
          ? [{ f: 'txn', value: keys.map((key) => ['w', key, nextValue] as const) }, nextValue + 1]
          : [{ f: 'txn', value: keys.map((key) => ['r', key, null] as const) }, nextValue]
      }),
      checkers: {
        ...selectAnomalyCheckers({ name: 'dirty-read', check: dirtyReadChecker, type: 'rw-register' }, context),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    })
  },
})
