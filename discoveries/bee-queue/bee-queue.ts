import { join } from 'node:path'
import { jobQueueSystem } from 'schism/systems'

export default await jobQueueSystem({
  summary: 'Bee-Queue',
  packages: { 'bee-queue': '2.0.0' },
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'redis' },
  modes: { plain: {} },
  claim: { model: 'at-least-once', says: 'retries stuck jobs, for at-least-once delivery' },
})
