import { PostgresBackend } from '@agendajs/postgres-backend'
import { Agenda, constant } from 'agenda'
import type { JobQueueAdapter } from 'schism/systems'

const adapter: JobQueueAdapter = async ({ postgres, leaseMs, run }) => {
  const backend = new PostgresBackend({ connectionString: postgres() })
  const agenda = new Agenda({ backend, processEvery: 1000, defaultLockLifetime: leaseMs })
  agenda.on('error', (error) => console.log(`${error}`))
  const backoff = constant({ delay: 100, maxRetries: 100 })
  agenda.define('job', ({ attrs }) => run(attrs.data, (attrs.failCount ?? 0) + 1), { backoff })
  await agenda.start()
  return {
    add: (data) =>
      agenda.schedule(new Date(Date.now() + data.delayMs), 'job', data).then(() => 'accepted'),
    inspect: async ({ id }) => {
      const [job] = (await agenda.queryJobs({ data: { id } })).jobs
      if (!job) return { state: 'gone' }
      const isFinal = !job.nextRunAt && ['completed', 'failed'].includes(job.state)
      return { state: isFinal ? job.state : 'pending' }
    },
    stop: () => agenda.drain(),
  }
}

export default adapter
