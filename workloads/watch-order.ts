/**
 * Registers that clients cache: every read sets a one-time watch, which must fire before the client can read a newer
 * value.
 */
import { watchOrderChecker } from '../checkers/data-types/watch-order.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type WatchedRegisterCall } from '../harness/index.ts'
import { generateCallsPerKey, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

export default defineWorkload({
  summary: 'one-time watches: is a client notified before it can read the new value?',
  client: 'watched-register',
  safe: ['read'],
  promises: promiseLevelsByWorkload.invariant,
  options: { 'threads-per-key': threadsPerKeyOption },
  plan: ({ random, options }) => ({
    generator: generateCallsPerKey<WatchedRegisterCall>(
      random,
      { threads: options['threads-per-key'], calls: 300 },
      (rng, nth) => (rng.int(0, 3) === 0 ? { f: 'write', value: nth } : { f: 'read', value: null }),
    ),
    checkers: {
      'watch-order': watchOrderChecker,
      stats: createStatsChecker({ needs: ['read', 'write'] }),
    },
  }),
})
