import { join } from 'node:path'
import { jobQueueSystem } from 'schism/systems'

export default await jobQueueSystem({
  summary: 'GroupMQ',
  packages: { groupmq: '1.1.0', ioredis: '5.11.1' },
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'redis' },
  modes: { fifo: { concurrency: 1, ordered: true } },
  claim: { model: 'at-least-once', says: '"Jobs within the same group process in strict order"' },
})
