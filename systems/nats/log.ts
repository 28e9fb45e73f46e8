/**
 * A log whose partitions are subjects of the stream. Each assignment creates one consumer per partition, and polls
 * fetch from these consumers. A message's offset is its stream sequence number. The consumer group has one durable
 * consumer per partition, and commits by acknowledging the last message.
 *
 * The consumer of an assignment lives in the memory of one server, and expects no acknowledgements. It starts again
 * with that server, and its messages can get lost on the way. NATS shows both in the consumer sequence numbers, so a
 * poll checks them, as the ordered consumers of the official clients do.
 */
import { type Client, type ClientContext, DefiniteError, type LogCall, type LogPoll } from '../../harness/index.ts'
import { createClient, parseInteger } from '../shared/clients.ts'
import { NatsServerConnection } from './connection.ts'
import { classifyError } from './errors.ts'
import { createConsumer, createGroupConsumer, fetchBatch, LOG_SUBJECT, publishOnce } from './stream.ts'

const subjectOf = (partition: number): string => `${LOG_SUBJECT}.${partition}`

export const openLog = async ({ node }: ClientContext): Promise<Client<LogCall>> => {
  const connection = await NatsServerConnection.open(node)
  /** The consumer of each partition. */
  let consumers: readonly (readonly [partition: number, name: string])[] = []
  /** Maps each partition to the reply subject of its last polled message. A commit sends its acknowledgement there. */
  const replies = new Map<number, string>()
  /** How many messages each consumer of an assignment has delivered. Those of the group serve other clients too. */
  const counts = new Map<string, number>()
  const fetchInSequence = async (name: string) => {
    const messages = await fetchBatch(connection, name)
    const before = counts.get(name)
    if (before !== undefined && messages.some(({ count }, index) => count !== before + index + 1))
      throw new Error('the consumer has started again, or a message from it was lost')
    return messages
  }
  const poll = async (): Promise<NonNullable<LogPoll[1]>> => {
    const batches = await Promise.all(consumers.map(([, name]) => fetchInSequence(name)))
    const polled = consumers.map(([partition, name], index) => {
      const messages = batches[index]!
      if (counts.has(name)) counts.set(name, counts.get(name)! + messages.length)
      if (messages.length > 0) replies.set(partition, messages.at(-1)!.reply)
      return [partition, messages.map(({ number, text }) => [number, parseInteger(text)] as const)] as const
    })
    return Object.fromEntries(polled)
  }
  return createClient<LogCall>(
    connection,
    async (call) => {
      switch (call.f) {
        case 'assign':
          consumers = await Promise.all(
            call.value.map(async ([partition, from]) => {
              const name = await createConsumer(connection, subjectOf(partition), from)
              counts.set(name, 0)
              return [partition, name] as const
            }),
          )
          return call.value
        case 'subscribe':
          consumers = call.value.map((partition) => [partition, `group-${partition}`])
          for (const [partition, name] of consumers) await createGroupConsumer(connection, name, subjectOf(partition))
          return call.value
        case 'commit':
          for (const [partition] of call.value) await connection.request(replies.get(partition)!, '+ACK')
          return call.value
        case 'send': {
          const [[, partition, message]] = call.value
          const number = await publishOnce(connection, subjectOf(partition), String(message))
          return [['send', partition, [number, message as number]]]
        }
        case 'poll':
          return [['poll', await poll()]]
        default:
          throw new DefiniteError(`this client has no ${call.f}`)
      }
    },
    classifyError,
  )
}
