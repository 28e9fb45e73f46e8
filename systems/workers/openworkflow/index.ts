/** OpenWorkflow: durable workflows as a library. Workers lease whole runs from PostgreSQL for 30 s at a time. */
import { join } from 'node:path'
import { defineWorkerSystem } from '../shared/system.ts'

export default await defineWorkerSystem({
  summary: 'OpenWorkflow: durable workflows in workers, on PostgreSQL',
  packages: { openworkflow: '0.10.1', postgres: '3.4.9' },
  asOf: '2026-12-28',
  program: join(import.meta.dirname, 'worker.ts'),
  database: { name: 'postgres' },
  options: {
    retries: {
      type: 'choice',
      summary: 'whether a workflow has a retry policy; stock: it fails at the first error outside a step',
      choices: ['on', 'stock'],
      default: 'on',
    },
  },
  claims: () => ({
    workflow: {
      model: 'exactly-once',
      says: '"Completed steps are never repeated", "workflows are never stuck if a worker crashes" (documentation of OpenWorkflow)',
    },
  }),
})
