// npm install bullmq@6.9.0 pg ioredis; DATABASE_URL=postgres://… node THIS_FILE
// With REDIS_URL=redis://HOST:PORT instead, the same calls go to Redis, as a control.
import { setTimeout as sleep } from 'node:timers/promises'
import { createPostgresBackend, Queue, setDefaultBackendFactory, Worker } from 'bullmq'

const { DATABASE_URL, REDIS_URL } = process.env
if (DATABASE_URL) setDefaultBackendFactory(createPostgresBackend)
const connection = DATABASE_URL
  ? { connectionString: DATABASE_URL, migrate: true }
  : { url: REDIS_URL }
const name = `race-${Date.now()}`
const queue = new Queue(name, { connection })
await queue.waitUntilReady()

const runs = new Map()
const work = async ({ id }) => {
  runs.set(id, (runs.get(id) ?? 0) + 1)
  await sleep(50)
}
const worker = new Worker(name, work, { connection, concurrency: 20 }).on('error', () => {})

const JOBS = 200
const promoted = []
const removed = []
for (let n = 0; n < 2 * JOBS; n++) {
  const job = await queue.add('job', {}, { delay: 20 })
  // Call at about the time when the worker takes the job.
  await sleep(14 + (n % 11))
  if (n % 2 === 0)
    await job.promote().then(
      () => promoted.push(job.id),
      () => {},
    )
  else if ((await queue.remove(job.id)) > 0) removed.push(job.id)
}
await sleep(1000)
console.log(
  `${promoted.filter((id) => runs.get(id) > 1).length} of ${promoted.length} promoted jobs ran twice`,
)
console.log(`${removed.filter((id) => runs.has(id)).length} of ${removed.length} removed jobs ran`)
await Promise.all([worker.close(), queue.close()])
