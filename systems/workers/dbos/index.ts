/** DBOS Transact: durable workflows as a library, with checkpoints in PostgreSQL. */
import { join } from 'node:path'
import { defineWorkerSystem } from '../shared/system.ts'

export default await defineWorkerSystem({
  summary: 'DBOS Transact: durable workflows in workers, on PostgreSQL',
  packages: { '@dbos-inc/dbos-sdk': '5.3.0' },
  asOf: '2026-12-28',
  program: join(import.meta.dirname, 'worker.ts'),
  database: { name: 'postgres' },
  options: {},
  claims: () => ({
    workflow: {
      model: 'exactly-once',
      says:
        '"even if failures or interruptions occur, the tasks will complete and the workflow will collect their results" ' +
        '(README of DBOS Transact)',
    },
  }),
})
