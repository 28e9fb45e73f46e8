import { Redis } from 'ioredis'
import { createRedlock, IoredisAdapter } from 'redlock-universal'
import type { LockAdapter } from 'schism/systems'

const adapter: LockAdapter = async ({ redis }) => {
  const clients = redis().map((address) => new Redis(address).on('error', () => {}))
  const adapters = clients.map((client) => new IoredisAdapter(client))
  return {
    tryAcquire: (key, ttl) =>
      new Promise((answer) => {
        const hold = (signal) =>
          new Promise((leave) => {
            const release = () => {
              leave()
              return done
            }
            answer({ isHeld: () => !signal.aborted, release })
          })
        const done = createRedlock({ adapters, key, ttl, retryAttempts: 0 })
          .using(hold)
          .catch(() => answer(undefined))
      }),
  }
}

export default adapter
