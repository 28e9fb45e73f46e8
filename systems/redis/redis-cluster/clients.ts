/** Reuses the clients of Redis with Sentinel, on keys that are spread across the shards. */

import type { Client, ListAppendCall, LogCall, RegisterCall, SetCall } from '../../../harness/index.ts'
import { createRegisterClient, createSetClient, RedisSession } from '../redis-sentinel/clients.ts'
import { createListAppendClient } from '../redis-sentinel/list-append.ts'
import { createLogClient } from '../redis-sentinel/log.ts'
import type { RedisClientContext } from '../redis-sentinel/options.ts'
import { openCluster } from './connection.ts'

/** Each of these keys hashes to a different shard. */
export const SET_KEYS = ['set:0', 'set:1', 'set:2']

export const openRegister = async (context: RedisClientContext): Promise<Client<RegisterCall>> =>
  createRegisterClient(await open(context))

export const openSet = async (context: RedisClientContext): Promise<Client<SetCall>> =>
  createSetClient(await open(context), SET_KEYS)

export const openListAppend = async (context: RedisClientContext): Promise<Client<ListAppendCall>> =>
  createListAppendClient(await open(context), context)

export const openLog = async (context: RedisClientContext): Promise<Client<LogCall>> =>
  createLogClient(await open(context))

const open = async ({ cluster, options }: RedisClientContext): Promise<RedisSession> => {
  const connection = await openCluster(cluster.nodes, options)
  return new RedisSession(connection, connection, Number(options.wait))
}
