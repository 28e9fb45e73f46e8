// Each event is a job of BullMQ.
import { Queue, Worker } from 'bullmq'
import { serve } from './service.js'

const connection = { host: 'redis' }
const ignore = () => {}

if (process.argv[2] === 'worker') {
  new Worker('events', async ({ data }) => console.log(data.id), { connection }).on('error', ignore)
} else {
  const queue = new Queue('events', { connection }).on('error', ignore)
  serve({
    'POST /events': async (event) => (await queue.add('record', event)).id,
    'GET /waiting': () => queue.getWaitingCount(),
  })
}
