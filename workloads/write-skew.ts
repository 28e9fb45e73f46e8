/**
 * Write skew (Berenson et al., SIGMOD 1995): two transactions each read the same pair of keys, and each writes a
 * different one. If both commit and neither saw the other's write, they are like two doctors who each go off call
 * because the other is on call. Each pair of keys is used once.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { writeSkewChecker } from '../checkers/transactions/write-skew.ts'
import { defineWorkload, type RwRegisterCall } from '../harness/index.ts'
import { iterate } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { selectAnomalyCheckers } from './shared/transactions.ts'

export default defineWorkload({
  summary: 'pairs of transactions that read what the other one writes: does write skew occur?',
  client: 'rw-register',
  safe: [],
  promises: promiseLevelsByWorkload['write-skew'],
  options: { settle: settleTimeOption },
  plan: (context) =>
    withFinalReads(context, {
      generator: iterate<number, RwRegisterCall>(0, (key) => {
        const first = key - (key % 2)
        const value = [
          ['r', first, null],
          ['r', first + 1, null],
          ['w', key, 1],
        ] as const
        return [{ f: 'txn', value }, key + 1]
      }),
      checkers: {
        ...selectAnomalyCheckers({ name: 'write-skew', check: writeSkewChecker, type: 'rw-register' }, context),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    }),
})
