/**
 * The npm package `redlock`, over three independent Redis servers. The system `redlock` tests the algorithm with
 * schism's own client.
 */
import { join } from 'node:path'
import { renewalOption } from '../shared/locks.ts'
import { defineWorkerSystem } from '../shared/system.ts'

export default await defineWorkerSystem({
  summary: 'the npm package redlock in workers, over three Redis servers',
  packages: { redlock: '5.0.0-beta.2', ioredis: '6.2.0' },
  asOf: '2026-12-28',
  program: join(import.meta.dirname, 'worker.ts'),
  database: { name: 'redis', nodes: 3 },
  options: { renewal: renewalOption },
  claims: () => ({
    lock: {
      model: 'linearizable',
      says: '"The purpose of redlock is to provide exclusivity guarantees on a resource over a duration of time" (README of redlock)',
    },
  }),
})
