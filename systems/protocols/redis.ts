/**
 * The clients of `--client redis`, for Redis and compatible servers. A register is a string, a set is a Redis set, and
 * compare-and-set is a script. A client talks only to its own node, even if that node is a read-only replica. In a
 * Redis Cluster, it talks to the nodes that own its keys.
 *
 * The password comes from `--client redis:PASSWORD`, or from the container's REDIS_PASSWORD, command or configuration
 * file.
 */
import type { Call, Client, OpenTarget, Protocol, ReadWriteCall, Target } from '../../harness/index.ts'
import { openCluster } from '../redis/redis-cluster/connection.ts'
import { createRegisterClient, createSetClient, RedisSession } from '../redis/redis-sentinel/clients.ts'
import { openServer, type ServerConnection } from '../redis/redis-sentinel/connection.ts'
import { createListAppendClient } from '../redis/redis-sentinel/list-append.ts'
import { queryAndClose, readClock } from '../shared/redis.ts'

const loginOf = ({ environment, argument, namespace }: Target) => {
  const { REDIS_USERNAME: username, REDIS_PASSWORD } = environment
  const password = argument === '' ? REDIS_PASSWORD : argument
  return {
    ...(username === undefined ? {} : { username }),
    ...(password === undefined ? {} : { password }),
    ...(namespace === undefined ? {} : { keyPrefix: `${namespace}:` }),
  }
}

const connect = (target: Target): Promise<ServerConnection> => openServer(target.node, loginOf(target))

const open = async (target: Target): Promise<RedisSession> => {
  const redis = await connect(target)
  // A Redis-compatible server may not support INFO.
  const about = await redis.info('cluster').catch(() => '')
  if (!about.includes('cluster_enabled:1')) return new RedisSession(redis, redis, 0)
  redis.disconnect()
  const cluster = await openCluster(target.cluster.nodes, loginOf(target))
  return new RedisSession(cluster, cluster, 0)
}

const toOpener =
  <C extends Call>(clientOf: (session: RedisSession) => Client<C>): OpenTarget<C> =>
  async (target) =>
    clientOf(await open(target))

const register = toOpener(createRegisterClient)

const parsePassword = (configuration: string): string | undefined => {
  const [, required, aclPassword] =
    /^\s*(?:requirepass\s+"?([^\s"]+)|user\s+default\s.*>(\S+))/m.exec(configuration) ?? []
  return required ?? aclPassword
}

export default {
  summary: 'Redis protocol: GET, SET, a script for compare-and-set, sets, and lists in MULTI',
  port: 6379,
  argument: { name: 'PASSWORD', required: false, isSecret: true },
  clients: {
    register,
    'read-write': register as OpenTarget<ReadWriteCall>,
    set: toOpener(createSetClient),
    'list-append': async (target) => createListAppendClient(await open(target), target),
  },
  removeData: async ({ namespace, ...target }) => {
    const redis = await connect(target)
    try {
      if ((await redis.role())[0] !== 'master') return
      for await (const keys of redis.scanStream({ match: `${namespace}:*`, count: 1000 }))
        await Promise.all((keys as readonly string[]).map((key) => redis.del(key)))
    } finally {
      redis.disconnect()
    }
  },
  login: async ({ cluster, node, command, environment }) => {
    if (environment.REDIS_PASSWORD !== undefined) return {}
    const at = command.indexOf('--requirepass')
    const file = command.find((word) => word.endsWith('.conf'))
    const password =
      at >= 0
        ? command[at + 1]
        : file === undefined
          ? undefined
          : parsePassword(await cluster.exec(node.name, ['cat', file]))
    return password === undefined ? {} : { REDIS_PASSWORD: password }
  },
  ready: async (target) => {
    try {
      await queryAndClose(connect(target), (redis) => redis.get('ready'))
    } catch (error) {
      // MOVED means that this server is up, and another server owns the key.
      if (!(error as Error).message.startsWith('MOVED')) throw error
    }
  },
  refusal: /^(NOAUTH|WRONGPASS|ERR invalid password)/,
  isPrimary: async (target) => (await queryAndClose(connect(target), (redis) => redis.role()))[0] === 'master',
  wallTime: (target) => queryAndClose(connect(target), readClock),
} satisfies Protocol
