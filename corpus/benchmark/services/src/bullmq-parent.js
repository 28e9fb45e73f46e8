// Each event is a flow of a parent and a child. If the child fails, so must its parent.
import { setTimeout as sleep } from 'node:timers/promises'
import { load, serve } from './service.js'

const { FlowProducer, Queue, Worker } = await load('bullmq')
const connection = { host: 'redis', keepAlive: 1000 }
const ignore = () => {}

if (process.argv[2] === 'worker') {
  // A job must not run twice, so one that has stalled fails.
  const options = { connection, lockDuration: 2000, stalledInterval: 2000, maxStalledCount: 0 }
  new Worker('children', () => sleep(10), options).on('error', ignore)
  new Worker('parents', async () => {}, options).on('error', ignore)
} else {
  const flows = new FlowProducer({ connection }).on('error', ignore)
  const parents = new Queue('parents', { connection }).on('error', ignore)
  const add = async ({ id }) => {
    const opts = { jobId: `${id}-child`, failParentOnFailure: true }
    const children = [{ name: 'child', queueName: 'children', opts }]
    await flows.add({ name: 'parent', queueName: 'parents', opts: { jobId: id }, children })
  }
  serve({
    'POST /events': add,
    'GET /events': () => parents.getRanges(['completed', 'failed'], 0, -1),
  })
}
