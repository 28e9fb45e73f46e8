/**
 * Clients commit or roll back changes, and compare the committed changes with the messages that a consumer has
 * received.
 */
import { createDeliveryChecker, type Deliveries } from '../checkers/data-types/delivery.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { type DeliveryCall, defineWorkload } from '../harness/index.ts'
import { generateCallsPerKey, gracePeriodOption, readUntilSettled, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const isSettled = ({ committed, delivered }: Deliveries): boolean => committed.every((id) => delivered.includes(id))

export default defineWorkload({
  summary: 'changes and their messages: is every committed change announced, and nothing else?',
  client: 'delivery',
  safe: ['read'],
  promises: promiseLevelsByWorkload.deliveries,
  options: { 'threads-per-key': threadsPerKeyOption, settle: gracePeriodOption },
  plan({ random, options, level }) {
    const graceMs = options.settle
    return {
      generator: generateCallsPerKey<DeliveryCall>(
        random,
        { threads: options['threads-per-key'], calls: 50 },
        (rng, id) => {
          const kind = rng.int(0, 9)
          if (kind < 2) return { f: 'read', value: null }
          return { f: 'commit', value: kind === 2 ? { id, rollsBack: true } : { id } }
        },
      ),
      final: readUntilSettled<DeliveryCall>(graceMs, isSettled),
      checkers: {
        delivery: createDeliveryChecker({ delivery: level, graceMs }),
        stats: createStatsChecker({ needs: ['commit', 'read'] }),
      },
    }
  },
})
