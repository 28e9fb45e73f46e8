/**
 * Each client starts a saga, polls its state a few times, and starts the next one. In half of the sagas, a service
 * rejects a step.
 */
import { createSagaOutcomeChecker, hasUncompensatedStep, type SagaStatus } from '../checkers/data-types/saga-outcome.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type SagaCall } from '../harness/index.ts'
import { generateCallsPerKey, gracePeriodOption, readUntilSettled } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const isSettled = (status: SagaStatus): boolean =>
  status.state === 'unknown' ? !hasUncompensatedStep(status) : status.state !== 'running'

export default defineWorkload({
  summary: 'sagas over several services: is each one completed or fully compensated?',
  client: 'saga',
  safe: ['read'],
  promises: promiseLevelsByWorkload.once,
  options: {
    steps: {
      type: 'integer',
      summary: 'half of the sagas are refused at one of the first so many steps',
      min: 1,
      max: 100,
      default: 3,
    },
    settle: gracePeriodOption,
  },
  plan({ random, options }) {
    const graceMs = options.settle
    return {
      generator: generateCallsPerKey<SagaCall>(random, { threads: 1, calls: 4 }, (rng, nth) => {
        if (nth > 1) return { f: 'read', value: null }
        return {
          f: 'start',
          value: {
            refusedAt: rng.int(0, 1) === 0 ? null : rng.int(1, options.steps) - 1,
          },
        }
      }),
      final: readUntilSettled<SagaCall>(graceMs, isSettled),
      checkers: {
        'saga-outcome': createSagaOutcomeChecker(graceMs),
        stats: createStatsChecker({ needs: ['start', 'read'] }),
      },
    }
  },
})
