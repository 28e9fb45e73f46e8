// Usage: npm install @platformatic/job-queue@0.5.0 && node job-never-runs.mjs REDIS_URL
// An idle worker freezes, as if its host had failed, and is then killed. In the control, it dies inside its handler.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Reaper, RedisStorage } from '@platformatic/job-queue'

const [url, childPrefix] = process.argv.slice(2)
const start = async (keyPrefix, handler) => {
  const settings = { storage: new RedisStorage({ url, keyPrefix }), visibilityTimeout: 1000 }
  const queue = new Queue(settings)
  if (handler) queue.execute(handler)
  await queue.start()
  await new Reaper(settings).start()
  return queue
}

if (childPrefix) {
  await start(childPrefix, () => sleep(60_000))
  process.send('ready')
} else {
  for (const moment of ['while idle', 'in its handler']) {
    const prefix = crypto.randomUUID()
    const producer = await start(prefix)
    const worker = fork(import.meta.filename, [url, prefix])
    await once(worker, 'message')
    await sleep(500)
    if (moment === 'while idle') worker.kill('SIGSTOP')
    await producer.enqueue('job', {})
    await sleep(500)
    worker.kill('SIGKILL')
    await start(prefix, async () => 'done')
    await sleep(15_000)
    const { state } = await producer.getStatus('job')
    const { status } = await producer.enqueue('job', {})
    console.log(`the worker dies ${moment}: the job is ${state}; a second enqueue says ${status}`)
  }
  process.exit(0)
}
