// npm install bullmq@6.9.0 pg ioredis; DATABASE_URL=postgres://… node THIS_FILE
// With REDIS_URL=redis://HOST:PORT instead, the same jobs go to Redis, as a control.
import { setTimeout as sleep } from 'node:timers/promises'
import { createPostgresBackend, Queue, setDefaultBackendFactory, Worker } from 'bullmq'

const { DATABASE_URL, REDIS_URL } = process.env
if (DATABASE_URL) setDefaultBackendFactory(createPostgresBackend)
const connection = DATABASE_URL
  ? { connectionString: DATABASE_URL, migrate: true }
  : { url: REDIS_URL }
const name = `deadlock-${Date.now()}`
const queue = new Queue(name, { connection })

const JOBS = 1500
const opts = { attempts: 2, backoff: 50 }
await queue.addBulk(Array.from({ length: JOBS }, () => ({ name: 'job', opts })))
const work = async ({ attemptsStarted }) => {
  await sleep(Math.random() * 100)
  if (attemptsStarted === 1) throw new Error('only the first attempt throws')
}
// The short interval only makes the check for stalled jobs more frequent. No job stalls.
const options = { connection, concurrency: 10, stalledInterval: 100 }
const workers = [1, 2].map(() => new Worker(name, work, options).on('error', () => {}))
while ((await queue.getJobCountByTypes('completed', 'failed')) < JOBS) await sleep(500)

const reasons = (await queue.getFailed()).map(({ failedReason }) => failedReason)
console.log(`${reasons.length} of ${JOBS} jobs failed`, new Set(reasons))
await Promise.all([...workers, queue].map((one) => one.close()))
