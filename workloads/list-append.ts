/**
 * Transactions that append to lists and read them whole (Kingsbury & Alvaro, "Elle", VLDB 2020). A list shows in which order its
 * elements were appended, so that almost everything that a system may do wrong with isolation can be read off the history.
 * Every element is appended to its list once.
 */

import { stats } from '../checkers/run/stats.ts'
import { listAppend } from '../checkers/transactions/list-append.ts'
import {
  stream,
  transactionHabits,
  transactionOptions,
  transactions,
} from '../harness/generators/index.ts'
import { defineWorkload, type ListAppendOperation } from '../harness/index.ts'
import { promiseTable } from './shared/promise-table.ts'

export default defineWorkload({
  summary: 'transactions that append to lists: which isolation level does the system keep?',
  client: 'list-append',
  safe: [],
  promises: promiseTable.transactions,
  options: transactionOptions,
  plan({ random, options, level }) {
    return {
      generator: transactions<ListAppendOperation>(
        stream(random.fork('list-append').seed),
        transactionHabits(options),
        {
          read: (key) => ['r', key, null],
          write: (key, element) => ['append', key, element],
        },
      ),
      checkers: {
        'list-append': listAppend(level),
        stats: stats({ needs: ['txn'] }),
      },
    }
  },
})
