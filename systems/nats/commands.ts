/**
 * A client that sends raw messages from a plan file, such as `{"to": SUBJECT, "body": TEXT or JSON}`, and returns the
 * responses.
 */
import type { CommandCall, OpenClient } from '../../harness/index.ts'
import { createCommandClient } from '../shared/commands.ts'
import { NatsServerConnection } from './connection.ts'

interface Message {
  readonly to: string
  readonly body?: unknown
  /** The message ID, which the stream uses for deduplication. */
  readonly id?: string
  /** How many times to send the message. Only the last response is returned. */
  readonly times?: number
}

export const openCommands: OpenClient<CommandCall> = async (context) => {
  const connection = await NatsServerConnection.open(context.node)
  return createCommandClient(context, connection, async (command) => {
    const { to, body = '', id, times = 1 } = command as unknown as Message
    const text = typeof body === 'string' ? body : JSON.stringify(body)
    const more = connection.library.headers()
    if (id !== undefined) more.set('Nats-Msg-Id', id)
    for (let nth = 1; nth < times; nth++) await connection.request(to, text, more)
    // A message from a consumer keeps its original subject, so the driver's `request` would not match it as a response.
    for await (const { data, headers: status } of connection.requestMany(to, text, more))
      return data.length === 0 ? { status: status?.code ?? 0 } : JSON.parse(String(data))
    return null
  })
}
