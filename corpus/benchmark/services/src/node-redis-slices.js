// Keeps notes in Redis.
import { createClient } from '@redis/client'
import { serve } from './notes.js'

const redis = createClient({ url: process.env.REDIS_URL ?? 'redis://redis' }).on('error', () => {})
await redis.connect()
serve(
  (id, text) => redis.set(id, text),
  (id) => redis.get(id),
)
