import Queue from 'bee-queue'
import type { JobQueueAdapter } from 'schism/systems'

const states = { succeeded: 'completed', failed: 'failed' }
const log = (error) => error && console.log(`${error}`)

const adapter: JobQueueAdapter = async ({ redis, leaseMs, run }) => {
  const { host, port } = redis()[0]
  const settings = { stallInterval: leaseMs, activateDelayedJobs: true, storeJobs: false }
  const queue = new Queue('q', { redis: { host, port }, ...settings }).on('error', log)
  await queue.ready()
  queue.process(4, (job) => run(job.data, 6 - job.options.retries))
  queue.checkStalledJobs(1000, log).catch(log)
  return {
    add: async (data) => {
      const job = queue.createJob(data).setId(data.id).retries(5)
      await (data.delayMs ? job.delayUntil(Date.now() + data.delayMs) : job).save()
      return 'accepted'
    },
    inspect: async ({ id }) => {
      const job = await queue.getJob(id)
      return { state: job ? (states[job.status] ?? 'pending') : 'gone' }
    },
    stop: () => queue.close(),
  }
}

export default adapter
