import { join } from 'node:path'
import { jobQueueSystem } from 'schism/systems'

export default await jobQueueSystem({
  summary: '@platformatic/job-queue on Redis',
  packages: { '@platformatic/job-queue': '0.5.0' },
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'redis' },
  modes: { plain: {} },
  claim: {
    model: 'at-least-once',
    says: '"Reaper automatically recovers jobs from crashed workers"',
  },
})
