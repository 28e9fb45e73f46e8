/**
 * Clients add jobs in small groups, and cancel or promote some of them. Workers run the jobs, and record each run. The
 * system chooses the library's feature for each group: a unique key, a concurrency limit, an order, or none.
 */
import { createJobQueueChecker, JOB_GRACE_MS } from '../checkers/data-types/job-queue/index.ts'
import { isGroupSettled } from '../checkers/data-types/job-queue/jobs.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type JobQueueCall } from '../harness/index.ts'
import { generateCallsPerKey, gracePeriodOption, readUntilSettled, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const percentage = (summary: string, usual: number) =>
  ({ type: 'integer', summary, unit: '%', min: 0, max: 100, default: usual }) as const

const duration = (summary: string, usual: number) =>
  ({ type: 'integer', summary, unit: 'ms', min: 0, max: 60_000, default: usual }) as const

const CALLS_PER_GROUP = 12

export default defineWorkload({
  summary: 'background jobs: does each one run, and do unique keys, limits and order hold?',
  client: 'job-queue',
  safe: ['read'],
  promises: promiseLevelsByWorkload.jobQueue,
  options: {
    'threads-per-key': threadsPerKeyOption,
    cancels: percentage('chance that a client cancels the latest job, at every second call', 15),
    promotions: percentage('chance that it ends the delay of that job instead', 15),
    delayed: percentage('share of the jobs that have a delay', 30),
    throwing: percentage('share of the jobs whose first attempt throws', 10),
    'delay-ms': duration('longest delay of a job', 200),
    'work-ms': duration('longest time that a job works', 60),
    settle: { ...gracePeriodOption, default: JOB_GRACE_MS },
  },
  plan({ random, options }) {
    const graceMs = options.settle
    const group = { threads: options['threads-per-key'], calls: CALLS_PER_GROUP }
    return {
      generator: generateCallsPerKey<JobQueueCall>(random, group, (rng, nth) => {
        const happens = (percent: number) => rng.int(1, 100) <= percent
        // Only odd calls can cancel or promote, so the job of the call before always exists.
        if (nth > 1 && nth % 2 === 1) {
          if (happens(options.cancels)) return { f: 'cancel', value: { job: nth - 1 } }
          if (happens(options.promotions)) return { f: 'promote', value: { job: nth - 1 } }
        }
        const delayMs = happens(options.delayed) ? rng.int(0, options['delay-ms']) : 0
        const workMs = rng.int(0, options['work-ms'])
        return { f: 'add', value: { job: nth, delayMs, workMs, throws: happens(options.throwing) } }
      }),
      final: readUntilSettled<JobQueueCall>(graceMs, isGroupSettled),
      checkers: {
        'job-queue': createJobQueueChecker(graceMs),
        stats: createStatsChecker({ needs: ['add', 'read'] }),
      },
    }
  },
})
