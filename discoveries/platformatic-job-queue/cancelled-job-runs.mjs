// Usage: npm install @platformatic/job-queue@0.5.0 && node cancelled-job-runs.mjs REDIS_URL
// A producer cancels each job just after it has enqueued it. In the control, the worker starts only afterwards.
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, RedisStorage } from '@platformatic/job-queue'

for (const isControl of [false, true]) {
  const settings = { url: process.argv[2], keyPrefix: crypto.randomUUID() }
  const [producer, worker] = [1, 2].map(() => new Queue({ storage: new RedisStorage(settings) }))
  const [ran, cancelled] = [new Set(), []]
  worker.execute(async ({ id }) => ran.add(id).size)
  await producer.start()
  if (!isControl) await worker.start()
  for (let nth = 0; nth < 100; nth++) {
    await producer.enqueue(`job-${nth}`, {})
    if ((await producer.cancel(`job-${nth}`)).status === 'cancelled') cancelled.push(`job-${nth}`)
    await sleep(10)
  }
  if (isControl) await worker.start()
  await sleep(2000)
  const wrong = cancelled.filter((id) => ran.has(id))
  console.log(
    `${isControl ? 'control' : 'idle worker'}: ${cancelled.length} jobs were cancelled, and ${wrong.length} of them ran`,
  )
}
process.exit(0)
