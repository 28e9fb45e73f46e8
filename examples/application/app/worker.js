// A job takes half a second, and then adds its number to the set "done".
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'bullmq'
import Redis from 'ioredis'

const connection = new Redis({ host: 'redis', maxRetriesPerRequest: null })

const work = async (job) => {
  await sleep(500)
  await connection.sadd('done', job.data)
}

new Worker('jobs', work, {
  connection,
  concurrency: 50,
  // A job stalls when its worker dies. BullMQ runs it again at most this often, and then gives up.
  maxStalledCount: Number(process.env.MAX_STALLED),
  // With the defaults of 30 s each, a test would wait a minute for a stalled job.
  lockDuration: 1000,
  stalledInterval: 500,
})
  .on('ready', () => writeFileSync('/tmp/ready', ''))
  .on('failed', (job, error) => console.log(`job ${job?.data} failed: ${error.message}`))
  .on('error', (error) => console.log(error.message))
