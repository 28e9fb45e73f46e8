/**
 * Transactions on lists, either with MULTI and EXEC or in a script. Redis does not interleave other commands with them,
 * and cannot roll them back.
 */

import type { Client, ClientContext, ListAppendCall, ListAppendOperation } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { handleReply, openSession, type RedisConnection, type RedisSession } from './clients.ts'
import type { RedisClientContext } from './options.ts'

export const openListAppend = async (context: RedisClientContext): Promise<Client<ListAppendCall>> =>
  createListAppendClient(await openSession(context), context)

/** Creates a list-append client on a session's connections. */
export const createListAppendClient = (session: RedisSession, { options }: ClientContext): Client<ListAppendCall> => {
  const execute = options.transactions === 'lua' ? script : multi
  return session.client(({ value }) => {
    const isRead = value.every(([kind]) => kind === 'r')
    return handleReply(execute(isRead ? session.reader : session.primary, value), (answers) => {
      const seen = value.map(
        (operation, at): ListAppendOperation =>
          operation[0] === 'r' ? ['r', operation[1], (answers[at] as readonly string[]).map(parseInteger)] : operation,
      )
      return isRead ? seen : session.replicated(seen)
    })
  })
}

/** Executes operations as one transaction. @returns one reply per operation; for a read, the list */
type Execute = (redis: RedisConnection, operations: ListAppendCall['value']) => Promise<readonly unknown[]>

/** In a cluster, all keys of a transaction must be in one slot. The hash tag in braces ensures that. */
const keyOf = (list: number): string => `{lists}:${list}`

const multi: Execute = async (redis, operations) => {
  const transaction = redis.multi()
  for (const [kind, list, element] of operations)
    if (kind === 'r') transaction.lrange(keyOf(list), 0, -1)
    else transaction.rpush(keyOf(list), String(element))
  const results = await transaction.exec()
  if (results === null) throw new Error('EXEC answered nothing')
  return results.map(([error, result]) => {
    // This error is indefinite, because the other commands were executed.
    if (error !== null) throw new Error(`in a MULTI: ${error.message}`)
    return result
  })
}

const BODY = `local seen = {}
for i = 1, #KEYS do
  if ARGV[i] == 'r' then
    seen[i] = redis.call('LRANGE', KEYS[i], 0, -1)
  else
    redis.call('RPUSH', KEYS[i], ARGV[i])
    seen[i] = {}
  end
end
return seen`

/** A replica executes only scripts that are declared as reading. */
const READS = `#!lua flags=no-writes\n${BODY}`
const WRITES = `#!lua\n${BODY}`

const script: Execute = async (redis, operations) => {
  const isRead = operations.every(([kind]) => kind === 'r')
  const keys = operations.map(([, list]) => keyOf(list))
  const values = operations.map(([kind, , element]) => (kind === 'r' ? kind : String(element)))
  return (await redis.eval(isRead ? READS : WRITES, keys.length, ...keys, ...values)) as unknown[]
}
