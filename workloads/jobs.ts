/** Each client submits a word-count job, polls its state a few times, and submits the next one. */
import { createJobOutputChecker, type JobStatus } from '../checkers/data-types/job-output.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type JobCall } from '../harness/index.ts'
import { generateCallsPerKey, gracePeriodOption, readUntilSettled } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const WORDS = ['the', 'quick', 'brown', 'fox', 'jumps', 'over']

export default defineWorkload({
  summary: 'batch jobs that count words: is the output that of a sequential run?',
  client: 'job',
  safe: ['read'],
  promises: promiseLevelsByWorkload.once,
  options: {
    splits: {
      type: 'integer',
      summary: 'input splits of a job',
      min: 1,
      max: 100,
      default: 3,
      drawn: [2, 3, 5],
    },
    'reads-per-job': {
      type: 'integer',
      summary: 'how often a client asks for the state of its job',
      min: 1,
      max: 10_000,
      default: 15,
    },
    settle: gracePeriodOption,
  },
  plan({ random, options }) {
    const graceMs = options.settle
    return {
      generator: generateCallsPerKey<JobCall>(
        random,
        { threads: 1, calls: 1 + options['reads-per-job'] },
        (rng, nth) => {
          if (nth > 1) return { f: 'read', value: null }
          const drawSplit = () => Array.from({ length: 4 }, () => WORDS[rng.int(0, WORDS.length - 1)]).join(' ')
          return { f: 'submit', value: Array.from({ length: options.splits }, drawSplit) }
        },
      ),
      final: readUntilSettled<JobCall>(graceMs, ({ state }: JobStatus) => state !== 'running'),
      checkers: {
        'job-output': createJobOutputChecker(graceMs),
        stats: createStatsChecker({ needs: ['submit', 'read'] }),
      },
    }
  },
})
