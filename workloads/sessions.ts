/**
 * Sessions on a few registers, for systems that serve reads from replicas. Checks the session guarantees (Terry et al.
 * 1994) that the system's promise implies, and always checks that writes reach all replicas.
 */

import type { Model } from '../checkers/core/model.ts'
import register from '../checkers/models/register.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { implies } from '../checkers/shared/promises.ts'
import monotonicReads from '../checkers/weak-consistency/monotonic-reads.ts'
import readYourWrites from '../checkers/weak-consistency/read-your-writes.ts'
import { defineWorkload, type ReadWriteCall } from '../harness/index.ts'
import { iterateRandomly, stream } from '../harness/run/generators/index.ts'
import { gracePeriodOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { planFinalReads, selectRegisterCheckers } from './shared/registers.ts'

/**
 * Returns the checkers for the session guarantees that a level implies. They are listed before the general checkers,
 * because their proofs are easier to read.
 */
const sessionCheckers = (level: string) => ({
  ...(implies(level, 'causal') && { 'read-your-writes': readYourWrites.check }),
  ...((implies(level, 'causal') || implies(level, 'consistent-prefix')) && {
    'monotonic-reads': monotonicReads.check,
  }),
})

export default defineWorkload({
  summary: 'sessions on replicas: read your writes, monotonic reads, consistent prefix, convergence',
  client: 'session',
  safe: ['read'],
  promises: promiseLevelsByWorkload.registers,
  options: {
    keys: {
      type: 'integer',
      summary: 'registers in use at a time',
      min: 1,
      max: 10_000,
      default: 3,
      drawn: [1, 3, 6],
    },
    'ops-per-key': {
      type: 'integer',
      summary: 'operations after which a new register replaces the oldest',
      min: 1,
      max: 1_000_000_000,
      default: 100,
    },
    settle: gracePeriodOption,
  },
  plan: ({ random, options, level, claimed }) => ({
    generator: iterateRandomly<number, ReadWriteCall>(stream(random.seed), 1, (rng, nth) => {
      const key = Math.floor(nth / options['ops-per-key']) + rng.int(1, options.keys)
      return [rng.int(0, 2) === 0 ? { f: 'write', key, value: nth } : { f: 'read', key, value: null }, nth + 1]
    }),
    ...planFinalReads<ReadWriteCall>(level, options.settle),
    checkers: {
      ...sessionCheckers(level),
      ...selectRegisterCheckers({ level, claimed }, register as Model),
      stats: createStatsChecker({ needs: ['read', 'write'] }),
    },
  }),
})
