/** OpenWorkflow: durable workflows as a library. Workers lease whole runs from PostgreSQL for 30 s at a time. */
import { join } from 'node:path'
import { defineAdaptedSystem } from '../shared/system.ts'

export default await defineAdaptedSystem('workflow', {
  summary: 'OpenWorkflow: durable workflows in workers, on PostgreSQL',
  packages: { openworkflow: '0.10.1', postgres: '3.4.9' },
  asOf: '2026-12-28',
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'postgres' },
  options: {
    retries: {
      type: 'choice',
      summary:
        'whether a workflow has a retry policy; stock: it fails at the first error outside a step',
      choices: ['on', 'stock'],
      default: 'on',
    },
  },
  claim: {
    model: 'exactly-once',
    says: '"Completed steps are never repeated", "workflows are never stuck if a worker crashes" (documentation of OpenWorkflow)',
  },
})
