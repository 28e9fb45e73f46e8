/**
 * A log whose partitions are Redis streams. An entry's ID (milliseconds and a sequence number) is packed into one
 * offset.
 */

import { type Client, DefiniteError, type LogCall, type LogPoll } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { handleReply, openSession, type RedisConnection, type RedisSession } from './clients.ts'
import type { RedisClientContext } from './options.ts'

/** How many offsets are reserved per millisecond. A stream must receive fewer entries than this in one millisecond. */
const IDS_PER_MS = 4096

/** The maximum number of entries that a poll returns per stream. */
const MAX_POLL_ENTRIES = 100

export const entryIdToOffset = (id: string): number => {
  const [ms, number] = id.split('-').map(Number)
  return ms! * IDS_PER_MS + number!
}

export const offsetToEntryId = (offset: number): string => `${Math.floor(offset / IDS_PER_MS)}-${offset % IDS_PER_MS}`

export const openLog = async (context: RedisClientContext): Promise<Client<LogCall>> =>
  createLogClient(await openSession(context))

/** Creates a log client on a session's connections. */
export const createLogClient = (session: RedisSession): Client<LogCall> => {
  /** Maps each partition to the offset at which the next poll starts. */
  let positions = new Map<number, number>()
  return session.client<LogCall>(async (call) => {
    switch (call.f) {
      case 'assign':
        positions = new Map(call.value)
        return call.value
      case 'subscribe':
        positions = new Map()
        for (const partition of call.value) positions.set(partition, await readCommitted(session.primary, partition))
        return call.value
      case 'commit':
        for (const [partition, next] of call.value)
          await session.primary
            .xgroup('SETID', keyOf(partition), GROUP, offsetToEntryId(next - 1))
            .catch((error: unknown) => {
              // Report every error as indefinite, because the offsets of earlier partitions may already be committed.
              throw new Error(`XGROUP: ${error}`)
            })
        return session.replicated(call.value)
      case 'send': {
        const [[, partition, message]] = call.value
        const added = session.primary.xadd(keyOf(partition), '*', 'm', String(message))
        return handleReply(added, (id) =>
          session.replicated([['send', partition, [entryIdToOffset(id!), message as number]]] as const),
        )
      }
      case 'poll':
        return [['poll', await poll(session.reader, positions)]]
      default:
        throw new DefiniteError(`this client has no ${call.f}`)
    }
  })
}

const keyOf = (partition: number): string => `log:${partition}`

const GROUP = 'schism'

/** The offset at which the consumer group continues. Creates the group if it does not exist. */
const readCommitted = async (redis: RedisConnection, partition: number): Promise<number> => {
  await redis.xgroup('CREATE', keyOf(partition), GROUP, 0, 'MKSTREAM').catch((error: unknown) => {
    if (!String(error).includes('BUSYGROUP')) throw error
  })
  const [fields] = (await redis.xinfo('GROUPS', keyOf(partition))) as [readonly string[]]
  return entryIdToOffset(fields[fields.indexOf('last-delivered-id') + 1]!) + 1
}

/** Reads the next entries of every stream, and advances `positions`. */
const poll = async (redis: RedisConnection, positions: Map<number, number>): Promise<NonNullable<LogPoll[1]>> => {
  const polled = [...positions].map(async ([partition, from]) => {
    const entries = await redis.xrange(keyOf(partition), offsetToEntryId(from), '+', 'COUNT', MAX_POLL_ENTRIES)
    const messages = entries.map(([id, [, text]]) => [entryIdToOffset(id), parseInteger(text)] as const)
    if (messages.length > 0) positions.set(partition, messages.at(-1)![0] + 1)
    return [String(partition), messages] as const
  })
  return Object.fromEntries(await Promise.all(polled))
}
