/**
 * Implements watches with keyspace notifications. Each transaction is a script that creates one key, whose name encodes
 * the revision and the changes. Notifications use pub/sub: they arrive in order on each connection, but are never
 * redelivered.
 */

import type { Client, WatchCall } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { adaptWatches, BufferedWatch, decodeChanges, encodeChanges } from '../../shared/watches.ts'
import { handleReply, openSession } from './clients.ts'
import { openPrimary, openReplica, type ServerConnection } from './connection.ts'
import type { RedisClientContext } from './options.ts'

const REVISION = 'revision'
const WATCHED = 'watch:'
const CHANNEL = `__keyspace@0__:${WATCHED}`

/** The TTL of the keys that transactions create, ms. */
const KEEP_MS = 10_000

const WRITE = `#!lua
local revision = redis.call('INCR', KEYS[1])
redis.call('SET', '${WATCHED}' .. revision .. ':' .. ARGV[1], '', 'PX', ${KEEP_MS})
return revision`

export const openWatch = async (context: RedisClientContext): Promise<Client<WatchCall>> => {
  const session = await openSession(context)
  const watches = new Set<BufferedWatch>()
  /** A watch has its own connection, which may lead to another server than the session's. */
  let watchedServer: string | undefined
  let isWatching = false
  const client = session.client(
    adaptWatches({
      write: (changes) =>
        handleReply(session.primary.eval(WRITE, 1, REVISION, encodeChanges(changes)), (revision) =>
          session.replicated({ changes, revision: parseInteger(revision) }),
        ),
      read: () => handleReply(session.reader.get(REVISION), (revision) => parseInteger(revision ?? 0)),
      open: async () => {
        const { cluster, node, options } = context
        watchedServer = undefined
        const redis = await (options.reads === 'replica' ? openReplica : openPrimary)(cluster, node)
        watchedServer = redis.servedBy
        const watch = await startWatch(redis)
        watches.add(watch)
        return watch
      },
      load: () => handleReply(session.primary.set('load', ''), () => {}),
    }),
  )
  return {
    invoke: (call, signal) => {
      isWatching = call.f === 'watch'
      return client.invoke(call, signal)
    },
    servedBy: () => (isWatching ? watchedServer : client.servedBy?.()),
    close: () => {
      for (const watch of watches) watch.close()
      return client.close()
    },
  }
}

/**
 * Reads the current revision and subscribes. Changes between those two steps are missed, which Redis's guarantees
 * allow.
 */
const startWatch = async (redis: ServerConnection): Promise<BufferedWatch> => {
  try {
    await redis.config('SET', 'notify-keyspace-events', 'K$')
    const watch = new BufferedWatch(parseInteger((await redis.get(REVISION)) ?? 0) + 1, () => redis.disconnect())
    redis.on('pmessage', (_: string, channel: string) => {
      const [revision, name] = channel.slice(CHANNEL.length).split(':')
      watch.report(parseInteger(revision), decodeChanges(name!))
    })
    redis.on('end', () => watch.fail(new Error('the connection closed')))
    await redis.psubscribe(`${CHANNEL}*`)
    return watch
  } catch (error) {
    redis.disconnect()
    throw error
  }
}
