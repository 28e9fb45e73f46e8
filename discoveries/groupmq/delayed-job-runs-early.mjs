// Usage: npm install groupmq@1.1.0 ioredis@5 && node delayed-job-runs-early.mjs REDIS_URL
// A job with a delay of 5 s follows an ordinary job. In the control, the ordinary job is in another group.
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'groupmq'
import { Redis } from 'ioredis'

for (const groupId of ['same', 'other']) {
  const redis = new Redis(process.argv[2])
  const queue = new Queue({ redis, namespace: crypto.randomUUID(), keepCompleted: 10 })
  const began = Date.now()
  await queue.add({ groupId, data: 'ordinary' })
  const { id } = await queue.add({ groupId: 'same', data: 'delayed', delay: 5000 })
  let waitedMs
  const handler = async ({ data }) => {
    if (data === 'delayed') waitedMs = Date.now() - began
  }
  void new Worker({ queue, handler }).run()
  await sleep(12_000)
  const state = await (await queue.getJob(id)).getState()
  console.log(
    `${groupId} group: the delayed job ran after ${waitedMs} ms; in the end, it is ${state}`,
  )
}
process.exit(0)
