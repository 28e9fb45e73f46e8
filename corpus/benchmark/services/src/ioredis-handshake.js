// Keeps notes in Redis. A request fails at once if its connection breaks, and nothing waits for INFO.
import Redis from 'ioredis'
import { serve } from './notes.js'

const options = { host: 'redis', enableReadyCheck: false, maxRetriesPerRequest: 0 }
const redis = new Redis(options).on('error', () => {})
serve(
  (id, text) => redis.set(id, text),
  (id) => redis.get(id),
)
