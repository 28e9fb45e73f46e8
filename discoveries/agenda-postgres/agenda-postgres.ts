import { join } from 'node:path'
import { jobQueueSystem } from 'schism/systems'

export default await jobQueueSystem({
  summary: 'Agenda on PostgreSQL',
  packages: { agenda: '6.2.6', '@agendajs/postgres-backend': '3.0.6', pg: '8.23.1' },
  adapter: join(import.meta.dirname, 'adapter.ts'),
  database: { name: 'postgres' },
  modes: { plain: {} },
  claim: { model: 'at-least-once', says: 'every job runs, in one instance at a time' },
})
