/** Reuses the clients of Redis with Sentinel, on keys that are spread across the shards. */

import type {
  Client,
  ListAppendCall,
  LogCall,
  RegisterCall,
  SetCall,
} from '../../../harness/index.ts'
import { registerOf, Session, setOf } from '../redis-sentinel/clients.ts'
import { listAppendOf } from '../redis-sentinel/list-append.ts'
import { logOf } from '../redis-sentinel/log.ts'
import type { ServerContext } from '../redis-sentinel/options.ts'
import { openCluster } from './connection.ts'

/** Each of these keys hashes to a different shard. */
export const SET_KEYS = ['set:0', 'set:1', 'set:2']

export const openRegister = async (context: ServerContext): Promise<Client<RegisterCall>> =>
  registerOf(await open(context))

export const openSet = async (context: ServerContext): Promise<Client<SetCall>> =>
  setOf(await open(context), SET_KEYS)

export const openListAppend = async (context: ServerContext): Promise<Client<ListAppendCall>> =>
  listAppendOf(await open(context), context)

export const openLog = async (context: ServerContext): Promise<Client<LogCall>> =>
  logOf(await open(context))

const open = async ({ cluster, options }: ServerContext): Promise<Session> => {
  const connection = await openCluster(cluster.nodes, options)
  return new Session(connection, connection, Number(options.wait))
}
