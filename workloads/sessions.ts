/**
 * Sessions on a few registers, for systems that answer reads from replicas. What is judged follows the system's promise:
 * the session guarantees (Terry et al. 1994) that it includes, and always that the replicas converge.
 */
import causalConvergence from '../checkers/causal-convergence.ts'
import consistentPrefix from '../checkers/consistent-prefix.ts'
import { eventualWith } from '../checkers/eventual.ts'
import linearizable from '../checkers/linearizable.ts'
import monotonicReads from '../checkers/monotonic-reads.ts'
import readYourWrites from '../checkers/read-your-writes.ts'
import sequential from '../checkers/sequential.ts'
import { stats } from '../checkers/stats.ts'
import { iterateRandomly, milliseconds, stream, untilAgreed } from '../harness/generators/index.ts'
import { type Checker, defineWorkload, type ReadWriteCall } from '../harness/index.ts'
import { graceOption, listReads } from './shared/keys.ts'

const monotonic = { 'monotonic-reads': monotonicReads.check }
const own = { 'read-your-writes': readYourWrites.check, ...monotonic }

/** The weaker guarantees come first, because their proofs are easier to read. */
const guarantees: Readonly<Record<string, Readonly<Record<string, Checker>>>> = {
  linearizable: { ...own, linearizable: linearizable.check },
  sequential: { ...own, sequential: sequential.check },
  causal: { ...own, 'causal-convergence': causalConvergence.check },
  'consistent-prefix': { ...monotonic, 'consistent-prefix': consistentPrefix.check },
}

export default defineWorkload({
  summary:
    'sessions on replicas: read your writes, monotonic reads, consistent prefix, convergence',
  client: 'session',
  safe: ['read'],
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
    'grace-ms': graceOption,
  },
  plan: ({ random, options, claimed }) => ({
    generator: iterateRandomly<number, ReadWriteCall>(stream(random.seed), 1, (draws, nth) => {
      const key = Math.floor(nth / options['ops-per-key']) + draws.int(1, options.keys)
      return [
        draws.int(0, 2) === 0 ? { f: 'write', key, value: nth } : { f: 'read', key, value: null },
        nth + 1,
      ]
    }),
    final: (keys) =>
      untilAgreed<ReadWriteCall>({
        reads: listReads(keys),
        seen: String,
        withinNs: milliseconds(options['grace-ms']),
      }),
    checkers: {
      ...guarantees[claimed],
      eventual: eventualWith({ order: 'any' }),
      stats: stats({ needs: ['read', 'write'] }),
    },
  }),
})
