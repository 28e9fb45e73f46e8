/** Graphile Worker on one PostgreSQL server. */
import { join } from 'node:path'
import { defineJobQueueSystem } from '../shared/job-queue.ts'

export default await defineJobQueueSystem({
  summary: 'Graphile Worker job queue on one PostgreSQL server',
  packages: { 'graphile-worker': '0.18.0', pg: '8.23.1' },
  asOf: '2026-12-28',
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'postgres' },
  env: { NO_LOG_SUCCESS: '1' },
  modes: { plain: {}, 'named-queue': { concurrency: 1 }, 'job-key': { merges: 'latest-wins' } },
  options: {
    'null-jobs': {
      type: 'choice',
      summary:
        'an add that returns no job, as documented for contended keys, is fail (heeded) or a violation (reported)',
      choices: ['heeded', 'reported'],
      default: 'heeded',
    },
    rejections: {
      type: 'choice',
      summary: 'an unhandled rejection ends the worker, as it does by default in Node, or is only logged',
      choices: ['fatal', 'logged'],
      default: 'fatal',
    },
  },
  claim: {
    model: 'at-least-once',
    says: '"your jobs will not get lost", and "each job will execute at least once" (worker.graphile.org, Introduction)',
  },
})
