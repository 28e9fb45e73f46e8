/**
 * Jepsen's `causal-reverse` workload: clients write a series of new keys, each once, and read the latest keys in one
 * transaction. A read that sees a write must also see every write that was acknowledged before that write was invoked.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { causalReverseChecker } from '../checkers/transactions/causal-reverse.ts'
import { defineWorkload, type RwRegisterCall } from '../harness/index.ts'
import { iterateRandomly, stream } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { selectAnomalyCheckers } from './shared/transactions.ts'

export default defineWorkload({
  summary: 'keys written one after another: does any read miss an earlier write but see a later one?',
  client: 'rw-register',
  safe: [],
  promises: promiseLevelsByWorkload['causal-reverse'],
  options: {
    window: {
      type: 'integer',
      summary: 'number of latest keys that a read returns',
      min: 2,
      max: 1000,
      default: 10,
    },
    settle: settleTimeOption,
  },
  plan(context) {
    const { random, options } = context
    const window = options.window
    const randomStream = stream(random.fork('causal-reverse').seed)
    return withFinalReads(context, {
      generator: iterateRandomly<number, RwRegisterCall>(randomStream, 0, (rng, next) => {
        if (rng.int(0, 1) === 0 || next === 0) return [{ f: 'txn', value: [['w', next, 1]] }, next + 1]
        const from = Math.max(0, next - window)
        const keys = Array.from({ length: next - from }, (_, index) => from + index)
        return [{ f: 'txn', value: keys.map((key) => ['r', key, null] as const) }, next]
      }),
      checkers: {
        ...selectAnomalyCheckers({ name: 'causal-reverse', check: causalReverseChecker, type: 'rw-register' }, context),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    })
  },
})
