import { join } from 'node:path'
import { workflowSystem } from 'schism/systems'

export default await workflowSystem({
  summary: 'pg-workflows',
  packages: { 'pg-workflows': '0.15.0', pg: '8.23.1', '@opentelemetry/api': '1.9.0' },
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'postgres' },
  claim: {
    model: 'exactly-once',
    says: '"Crash, redeploy, or retry - the workflow resumes from where it left off"',
  },
})
