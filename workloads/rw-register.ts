/**
 * Elle's rw-register workload (Kingsbury & Alvaro, "Elle", VLDB 2020): transactions read and write registers. Values
 * are unique per register, so each read identifies its write. The version order must be inferred, so this finds fewer
 * anomalies than list-append. But every system supports registers, and some get blind writes wrong.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { versionOrderSources } from '../checkers/transactions/isolation/register/order.ts'
import { createRwRegisterChecker } from '../checkers/transactions/rw-register.ts'
import { defineWorkload, type RwRegisterOperation } from '../harness/index.ts'
import { stream, transactionOptions, transactionSettings, transactions } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { chooseIsolationLevel } from './shared/transactions.ts'

export default defineWorkload({
  summary: 'transactions that read and write registers: which isolation level does the system keep?',
  client: 'rw-register',
  safe: [],
  promises: promiseLevelsByWorkload.transactions,
  options: {
    'version-order': {
      type: 'choice',
      summary: 'additional assumption that determines the order of writes (docs/reference/transactions.md)',
      choices: ['reads', ...versionOrderSources],
      default: 'reads',
    },
    ...transactionOptions,
    settle: settleTimeOption,
  },
  plan(context) {
    const { random, options } = context
    const known = versionOrderSources.filter((source) => source === options['version-order'])
    return withFinalReads(context, {
      generator: transactions<RwRegisterOperation>(
        stream(random.fork('rw-register').seed),
        transactionSettings(options),
        {
          read: (key) => ['r', key, null],
          write: (key, value) => ['w', key, value],
        },
      ),
      checkers: {
        'rw-register': createRwRegisterChecker(chooseIsolationLevel(context), known),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    })
  },
})
