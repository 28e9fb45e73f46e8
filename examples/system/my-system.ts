/**
 * A system for schism in one file: a single Redis server. Adapt the image, the command and the client to your system:
 *
 *   npx schism test ./my-system.ts --workload register --faults kill --time-limit 20
 */

import { Redis } from 'ioredis'
import {
  type Client,
  type ClusterNode,
  DefiniteError,
  defineSystem,
  Refused,
  type RegisterCall,
} from 'schism'

const PORT = 6379

/** Opens a connection that never retries or reconnects. A command that is sent twice would look like a bug in the server. */
const connect = async (node: ClusterNode): Promise<Redis> => {
  const redis = new Redis({
    ...node.endpoint(PORT),
    lazyConnect: true,
    connectTimeout: 500,
    retryStrategy: () => null,
    maxRetriesPerRequest: 0,
    enableOfflineQueue: false,
    autoResendUnfulfilledCommands: false,
  })
  // Without a listener the driver prints every error.
  redis.on('error', () => {})
  await redis.connect()
  return redis
}

const COMPARE_AND_SET = `local saw = redis.call('GET', KEYS[1])
if saw == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end
return saw`

const number = (text: string | null): number | null => (text === null ? null : Number(text))

/**
 * Performs one call. Returning a value records `ok`. Throwing `DefiniteError` records `fail`: the call had no effect.
 * Throwing any other error records `info`: the call may have taken effect.
 */
const perform = async (redis: Redis, call: RegisterCall): Promise<RegisterCall['value']> => {
  if (redis.status !== 'ready') throw new DefiniteError('not connected')
  const key = `register:${call.key}`
  switch (call.f) {
    case 'read':
      return number(await redis.get(key))
    case 'write':
      await redis.set(key, String(call.value))
      return call.value
    case 'cas': {
      const [from, to] = call.value
      const saw = number((await redis.eval(COMPARE_AND_SET, 1, key, from, to)) as string | null)
      // The compare-and-set failed. Report the value that it saw, which the checker treats as a read.
      if (saw !== from) throw new Refused([from, to, saw])
      return [from, to]
    }
  }
}

const openRegister = async (node: ClusterNode): Promise<Client<RegisterCall>> => {
  const redis = await connect(node)
  const close = (): void => redis.disconnect()
  return {
    invoke: async (call, signal) => {
      // Close the connection when the operation times out, so that a late reply cannot reach the next operation.
      signal.addEventListener('abort', close)
      return perform(redis, call).finally(() => signal.removeEventListener('abort', close))
    },
    close: async () => close(),
  }
}

export default defineSystem({
  summary: 'one Redis server that logs every write before it answers',
  // The image is built from Debian packages. Alternatives: { reference: 'redis:7' } or { build: { folder, dockerfile, args: {}
  // } }.
  image: { packages: ['redis-server'] },
  version: '7.0',
  sizes: { default: 1, allowed: [1] },
  options: {},
  members: (nodes) =>
    Array.from({ length: nodes }, (_, n) => ({ name: `n${n + 1}`, role: 'server', serves: true })),
  spec: () => ({
    argv: [
      'redis-server',
      '--bind',
      '0.0.0.0',
      '--protected-mode',
      'no',
      '--dir',
      '/data',
      '--save',
      '',
      '--appendonly',
      'yes',
      '--appendfsync',
      'always',
    ],
    dataFolder: '/data',
  }),
  /** The readiness check. schism retries it until it no longer throws. */
  ready: async ({ nodes }) => {
    for (const node of nodes) {
      const redis = await connect(node)
      await redis.ping().finally(() => redis.disconnect())
    }
  },
  clients: { register: ({ node }) => openRegister(node) },
  claims: () => ({
    register: { model: 'linearizable', says: 'one thread answers, and logs before it does' },
  }),
})
