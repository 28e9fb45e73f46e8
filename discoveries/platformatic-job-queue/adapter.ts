import { Queue, Reaper, RedisStorage } from '@platformatic/job-queue'
import type { JobQueueAdapter } from 'schism/systems'

const states = { completed: 'completed', failed: 'failed' }
const log = (error) => console.log(`${error}`)

const adapter: JobQueueAdapter = async ({ redis, leaseMs: visibilityTimeout, run }) => {
  const storage = new RedisStorage({ url: `redis://${redis()[0].host}:6379` })
  const queue = new Queue({ storage, visibilityTimeout, concurrency: 4, maxRetries: 100 })
  const reaper = new Reaper({ storage, visibilityTimeout })
  queue.execute((job) => run(job.payload, job.attempts).then(() => 'done'))
  await queue.on('error', log).start()
  await reaper.on('error', log).start()
  return {
    add: (data) => queue.enqueue(data.id, data).then(() => 'accepted'),
    inspect: async ({ id }) => {
      const job = await queue.getStatus(id)
      return { state: job ? (states[job.state] ?? 'pending') : 'gone' }
    },
    cancel: async ({ id }) =>
      (await queue.cancel(id)).status === 'cancelled' ? 'removed' : 'refused',
    stop: () => queue.stop().then(() => reaper.stop()),
  }
}

export default adapter
