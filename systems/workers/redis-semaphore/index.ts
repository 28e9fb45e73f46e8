/** The npm package `redis-semaphore`: its mutex on one Redis server, and its Redlock mutex and semaphore on three. */
import { join } from 'node:path'
import { renewalOption } from '../shared/locks.ts'
import { defineAdaptedSystem } from '../shared/system.ts'

export default await defineAdaptedSystem('lock', {
  summary: 'the npm package redis-semaphore in workers, over three Redis servers',
  packages: { 'redis-semaphore': '5.8.0', ioredis: '6.2.0' },
  asOf: '2026-12-28',
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'redis', nodes: 3 },
  options: {
    kind: {
      type: 'choice',
      summary:
        'the class under test; Mutex uses only the first server, and the semaphore has one permit',
      choices: ['RedlockMutex', 'RedlockSemaphore', 'Mutex'],
      default: 'RedlockMutex',
    },
    renewal: renewalOption,
  },
  claim: {
    model: 'linearizable',
    says: '"Mutex and Semaphore implementations based on Redis ready for distributed systems" (README of redis-semaphore)',
  },
})
