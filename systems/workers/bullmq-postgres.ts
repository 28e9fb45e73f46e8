/**
 * BullMQ with its PostgreSQL backend, which has "the exact same" API as the one for Redis (docs.bullmq.io, PostgreSQL
 * backend).
 */
import { BULLMQ_VERSION, bullmq } from './bullmq/system.ts'
import { defineJobQueueSystem } from './shared/job-queue.ts'

export default await defineJobQueueSystem({
  ...bullmq,
  summary: 'BullMQ job queue on one PostgreSQL server',
  packages: { bullmq: BULLMQ_VERSION, pg: '8.23.1' },
  database: { name: 'postgres' },
  env: { BULLMQ_BACKEND: 'postgres' },
})
