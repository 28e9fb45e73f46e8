/** The npm package `redis-semaphore`: its mutex on one Redis server, and its Redlock mutex and semaphore on three. */
import { join } from 'node:path'
import { renewalOption } from '../shared/locks.ts'
import { defineWorkerSystem } from '../shared/system.ts'

export default await defineWorkerSystem({
  summary: 'the npm package redis-semaphore in workers, over three Redis servers',
  packages: { 'redis-semaphore': '5.8.0', ioredis: '6.2.0' },
  asOf: '2026-12-28',
  program: join(import.meta.dirname, 'worker.ts'),
  database: { name: 'redis', nodes: 3 },
  options: {
    kind: {
      type: 'choice',
      summary: 'the class under test; Mutex uses only the first server, and the semaphore has one permit',
      choices: ['RedlockMutex', 'RedlockSemaphore', 'Mutex'],
      default: 'RedlockMutex',
    },
    renewal: renewalOption,
  },
  claims: () => ({
    lock: {
      model: 'linearizable',
      says: '"Mutex and Semaphore implementations based on Redis ready for distributed systems" (README of redis-semaphore)',
    },
  }),
})
