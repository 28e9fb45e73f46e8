/**
 * Jepsen's `long-fork` workload: each key is written once, the keys of a group at about the same time, and readers read
 * a whole group in one transaction. In a long fork, one read sees x but not y, and another sees y but not x. Snapshot
 * isolation forbids this; parallel snapshot isolation allows it.
 */

import { createStatsChecker } from '../checkers/run/stats.ts'
import { longForkChecker } from '../checkers/transactions/long-fork.ts'
import { defineWorkload, type RwRegisterCall } from '../harness/index.ts'
import { iterateRandomly, stream } from '../harness/run/generators/index.ts'
import { withFinalReads } from './shared/durability.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { selectAnomalyCheckers } from './shared/transactions.ts'

export default defineWorkload({
  summary: 'groups of keys written once: do all clients see the writes in the same order?',
  client: 'rw-register',
  safe: [],
  promises: promiseLevelsByWorkload['long-fork'],
  options: {
    'group-size': {
      type: 'integer',
      summary: 'keys that are read together',
      min: 2,
      max: 100,
      default: 2,
      drawn: [2, 3],
    },
    settle: settleTimeOption,
  },
  plan(context) {
    const { random, options } = context
    const size = options['group-size']
    const randomStream = stream(random.fork('long-fork').seed)
    return withFinalReads(context, {
      generator: iterateRandomly<number, RwRegisterCall>(randomStream, 0, (rng, next) => {
        if (rng.int(0, 2) === 0) return [{ f: 'txn', value: [['w', next, 1]] }, next + 1]
        // Read either the group that is being written or the previous group.
        const group = Math.max(0, Math.floor(next / size) - rng.int(0, 1))
        const keys = Array.from({ length: size }, (_, index) => group * size + index)
        return [{ f: 'txn', value: keys.map((key) => ['r', key, null] as const) }, next]
      }),
      checkers: {
        ...selectAnomalyCheckers({ name: 'long-fork', check: longForkChecker, type: 'rw-register' }, context),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    })
  },
})
