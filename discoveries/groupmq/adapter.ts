import { Queue, Worker } from 'groupmq'
import { Redis } from 'ioredis'
import type { JobQueueAdapter } from 'schism/systems'

const states = { completed: 'completed', failed: 'failed' }
const log = (error) => console.log(`${error}`)

const adapter: JobQueueAdapter = async ({ redis, leaseMs, run }) => {
  const queue = new Queue({
    redis: new Redis(redis()[0]).on('error', log),
    namespace: 'q',
    jobTimeoutMs: leaseMs,
    maxAttempts: 100,
    keepCompleted: 10000,
    keepFailed: 10000,
  })
  const handler = (job) => run(job.data, job.attempts + 1)
  const worker = new Worker({
    queue,
    handler,
    stalledInterval: 1000,
    maxStalledCount: 1000,
    cleanupIntervalMs: 2000,
    onError: log,
  })
  worker.on('error', log).run().catch(log)
  return {
    add: (data) => queue.add({ groupId: data.group, jobId: data.id, data }).then(() => 'accepted'),
    inspect: ({ id }) =>
      queue.getJob(id).then(
        async (job) => ({ state: states[await job.getState()] ?? 'pending' }),
        (error) => (/not found/.test(error.message) ? { state: 'gone' } : Promise.reject(error)),
      ),
    stop: () => worker.close(),
  }
}

export default adapter
