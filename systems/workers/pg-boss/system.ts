/** The modes and the promise of pg-boss, whatever its database. */
import { join } from 'node:path'

export const pgBoss = {
  packages: { 'pg-boss': '12.40.0' },
  asOf: '2026-12-28',
  adapter: join(import.meta.dirname, 'adapter.ts'),
  modes: {
    standard: {},
    singleton: { concurrency: 1 },
    exclusive: { unique: true, concurrency: 1 },
    key_strict_fifo: { ordered: true, concurrency: 1 },
    // No limit is checked, because "there may be brief moments where the limit is slightly exceeded" (pgboss.io,
    // Workers).
    'group-concurrency': {},
    // This limit holds for each worker alone.
    'local-group-concurrency': {},
  },
  claim: {
    model: 'at-least-once',
    says: '"job processing gets the safety of guaranteed atomic commits" (README), and a retry of each job that fails or expires',
  },
} as const
