/**
 * The npm package `proper-lockfile`: a lock is a folder on a shared file system, and counts as stale if nobody touches
 * it.
 */
import { join } from 'node:path'
import { defineWorkerSystem } from '../shared/system.ts'

export default await defineWorkerSystem({
  summary: 'the npm package proper-lockfile in workers, on a shared folder',
  packages: { 'proper-lockfile': '4.1.2' },
  asOf: '2026-12-28',
  program: join(import.meta.dirname, 'worker.ts'),
  options: {
    takeover: {
      type: 'choice',
      summary: 'whether a client removes a stale lock; off: a killed holder keeps it for ever',
      choices: ['on', 'off'],
      default: 'on',
    },
  },
  claims: () => ({
    lock: {
      model: 'linearizable',
      says: '"An inter-process and inter-machine lockfile utility"; its mkdir "works atomically" (README of proper-lockfile)',
    },
  }),
})
