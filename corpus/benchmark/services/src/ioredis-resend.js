// Delivers each event at least once. It relies on ioredis to send unanswered commands again.
import { setTimeout as sleep } from 'node:timers/promises'
import { load, retry } from './service.js'

const { default: Redis } = await load('ioredis')
const redis = new Redis({ host: 'redis', keepAlive: 1000 }).on('error', () => {})

const deliver = async () => {
  const id = (await redis.lindex('doing', -1)) ?? (await redis.rpoplpush('todo', 'doing'))
  if (id === null) return sleep(200)
  await redis.sadd('done', id)
  await redis.lrem('doing', 1, id)
}

for (;;) await retry(deliver)
