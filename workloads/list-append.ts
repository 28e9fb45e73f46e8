/**
 * Elle's list-append workload (Kingsbury & Alvaro, "Elle", VLDB 2020): transactions append unique elements to lists and
 * read whole lists. A read reveals the order of the appends, so the checker can recover the version order and detect
 * almost every isolation anomaly.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { createListAppendChecker } from '../checkers/transactions/list-append.ts'
import { defineWorkload, type ListAppendOperation } from '../harness/index.ts'
import { stream, transactionOptions, transactionSettings, transactions } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { chooseIsolationLevel } from './shared/transactions.ts'

export default defineWorkload({
  summary: 'transactions that append to lists: which isolation level does the system keep?',
  client: 'list-append',
  safe: [],
  promises: promiseLevelsByWorkload.transactions,
  options: { ...transactionOptions, settle: settleTimeOption },
  plan(context) {
    const { random, options } = context
    return withFinalReads(context, {
      generator: transactions<ListAppendOperation>(
        stream(random.fork('list-append').seed),
        transactionSettings(options),
        {
          read: (key) => ['r', key, null],
          write: (key, element) => ['append', key, element],
        },
      ),
      checkers: {
        'list-append': createListAppendChecker(chooseIsolationLevel(context)),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    })
  },
})
