/**
 * Rows that every write sets to one new value, all of them in some order, while others read all of them (Jepsen's `dirty-reads` of
 * Galera): does a read show what a failed transaction wrote, or some rows from one transaction and some from another?
 */

import { stats } from '../checkers/run/stats.ts'
import { dirtyReads } from '../checkers/transactions/dirty-read.ts'
import { iterateRandomly, stream } from '../harness/generators/index.ts'
import { defineWorkload, type RwRegisterCall } from '../harness/index.ts'
import { promiseTable } from './shared/promise-table.ts'
import { checkProvoked } from './shared/transactions.ts'

export default defineWorkload({
  summary:
    'rows that are always written together: does any read see half a transaction, or an aborted one?',
  client: 'rw-register',
  safe: [],
  promises: promiseTable['dirty-read'],
  options: {
    rows: {
      type: 'integer',
      summary: 'rows that each transaction writes',
      min: 2,
      max: 1000,
      default: 4,
    },
  },
  plan(context) {
    const { random, options } = context
    const rows = options.rows
    const chance = stream(random.fork('dirty-read').seed)
    return {
      generator: iterateRandomly<number, RwRegisterCall>(chance, 1, (draws, fresh) => {
        const kind = draws.int(0, 1)
        const from = draws.int(0, rows - 1)
        const keys = Array.from({ length: rows }, (_, place) => (from + place) % rows)
        return kind === 0
          ? [{ f: 'txn', value: keys.map((key) => ['w', key, fresh] as const) }, fresh + 1]
          : [{ f: 'txn', value: keys.map((key) => ['r', key, null] as const) }, fresh]
      }),
      checkers: {
        ...checkProvoked({ name: 'dirty-read', check: dirtyReads, type: 'rw-register' }, context),
        stats: stats({ needs: ['txn'] }),
      },
    }
  },
})
