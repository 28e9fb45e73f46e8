// Usage: npm install redlock-universal@0.8.5 ioredis@5 && node two-holders.mjs REDIS_URL
// Three databases of one Redis stand for three servers. The holder stops getting answers from one of them, except in the control.
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { createRedlock, IoredisAdapter } from 'redlock-universal'

const open = (key, ttl) => {
  const clients = [0, 1, 2].map((db) => new Redis(process.argv[2], { db }))
  const adapters = clients.map((client) => new IoredisAdapter(client))
  return { clients, lock: createRedlock({ adapters, key, ttl, retryAttempts: 0 }) }
}

const attempt = (ttl, isSilent) => {
  const key = crypto.randomUUID()
  const [holder, rival] = [open(key, ttl), open(key, ttl)]
  return holder.lock.using(async (signal) => {
    if (isSilent) holder.clients[2].stream.pause()
    const began = Date.now()
    const now = () => `at ${Math.round((Date.now() - began) / 1000)} s`
    let taken
    while (!signal.aborted && Date.now() - began < 65_000) {
      taken ??= await rival.lock.acquire().then(now, () => undefined)
      await sleep(100)
    }
    const name = `ttl ${ttl / 1000} s, ${isSilent ? 'one server silent' : 'control'}`
    return `${name}: rival acquires ${taken ?? 'never'}, signal aborts ${signal.aborted ? now() : 'never'}`
  })
}

const lines = await Promise.all([
  attempt(10_000, true),
  attempt(30_000, true),
  attempt(10_000, false),
])
console.log(lines.join('\n'))
process.exit(0)
