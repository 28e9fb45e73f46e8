/** DBOS Transact: durable workflows as a library, with checkpoints in PostgreSQL. */
import { join } from 'node:path'
import { defineAdaptedSystem } from '../shared/system.ts'

export default await defineAdaptedSystem('workflow', {
  summary: 'DBOS Transact: durable workflows in workers, on PostgreSQL',
  packages: { '@dbos-inc/dbos-sdk': '5.3.0' },
  asOf: '2026-12-28',
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'postgres' },
  claim: {
    model: 'exactly-once',
    says:
      '"even if failures or interruptions occur, the tasks will complete and the workflow will collect their results" ' +
      '(README of DBOS Transact)',
  },
})
