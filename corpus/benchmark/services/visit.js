// A visit of the service that SERVICE names.
import { atomic, defineTest } from 'schism/test'

const service = process.env.SERVICE
const hasWorker = ['bullmq-parent', 'ioredis-resend', 'sigterm'].includes(service)
const list =
  { 'open-transaction': '/accounts', sigterm: 'http://sink/events' }[service] ?? '/events'

export default defineTest({
  compose: `${service}/compose.yaml`,
  ...(hasWorker && { services: ['api', 'worker'] }),
  visit: { send: (app) => app.post('/events', { id: 'event-1' }) },
  reads: { list: (app) => app.get(list) },
  invariants: { 'calls are atomic': atomic() },
})
