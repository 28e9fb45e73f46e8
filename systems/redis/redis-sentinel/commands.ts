/** Sends space-separated commands to the client's own server, whatever its role. */
import type { ClientContext, CommandCall, OpenClient } from '../../../harness/index.ts'
import { createCommandClient } from '../../shared/commands.ts'
import { openServer } from './connection.ts'

export const openCommands: OpenClient<CommandCall> = async (context: ClientContext) => {
  const redis = await openServer(context.node, {})
  return createCommandClient(context, { close: () => redis.disconnect() }, async (words) => {
    const [name = '', ...rest] = String(words).split(' ')
    return JSON.parse(JSON.stringify((await redis.call(name, ...rest)) ?? null))
  })
}
