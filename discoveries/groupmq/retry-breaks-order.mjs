// Usage: npm install groupmq@1.1.0 ioredis@5 && node retry-breaks-order.mjs REDIS_URL
// Ten jobs of one group have the same orderMs, as if they were added in one millisecond. The sixth throws once.
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'groupmq'
import { Redis } from 'ioredis'

for (const day of ['2027-03-04', '2027-03-02']) {
  const queue = new Queue({ redis: new Redis(process.argv[2]), namespace: crypto.randomUUID() })
  for (let data = 1; data <= 10; data++)
    await queue.add({ groupId: 'g', data, orderMs: Date.parse(day) })
  const done = []
  const handler = async ({ data, attempts }) => {
    if (data === 6 && attempts === 0) throw new Error('once')
    done.push(data)
  }
  void new Worker({ queue, handler }).run()
  while (done.length < 10) await sleep(100)
  console.log(`${day}: ${done.join(' ')}`)
}
process.exit(0)
