/**
 * A log whose partitions are RabbitMQ streams. A stream is consumed like a queue, starting at a given offset. Delivered
 * messages carry their offset, but publisher confirms do not.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { ConfirmChannel, ConsumeMessage } from 'amqplib'
import {
  type Client,
  type ClientContext,
  DefiniteError,
  fullMessageOf,
  type LogCall,
  type LogPoll,
} from '../../harness/index.ts'
import { createClient, type PerformCall, parseInteger } from '../shared/clients.ts'
import { RabbitConnection } from './connection.ts'
import { classifyError } from './errors.ts'

/** How long a poll waits for a first message. */
const POLL_WAIT_MS = 100

/** The maximum number of unacknowledged messages that the broker sends to a consumer. */
const PREFETCH = 200

export const openLog = async ({ node }: ClientContext): Promise<Client<LogCall>> => {
  const connection = await RabbitConnection.open(node)
  const { channel } = connection
  await channel.prefetch(PREFETCH)
  const declared = new Set<string>()
  let consumer = new Consumer(channel)

  /** Returns the name of a partition's stream, and creates the stream on first use. */
  const streamOf = async (partition: number): Promise<string> => {
    const name = `log.${partition}`
    if (!declared.has(name)) {
      await channel.assertQueue(name, { durable: true, arguments: { 'x-queue-type': 'stream' } })
      declared.add(name)
    }
    return name
  }

  const perform: PerformCall<LogCall> = async (call) => {
    switch (call.f) {
      case 'assign': {
        await consumer.cancel()
        consumer = new Consumer(channel)
        for (const [partition, from] of call.value) await consumer.consume(partition, await streamOf(partition), from)
        return call.value
      }
      case 'poll':
        return [['poll', await consumer.poll()]]
      case 'send': {
        const [[, partition, message]] = call.value
        await connection.publish(await failDefinitely(streamOf(partition)), String(message))
        return call.value
      }
      default:
        throw new DefiniteError(`a stream of RabbitMQ has no ${call.f}`)
    }
  }
  return createClient(connection, perform, classifyError)
}

/** Wraps a step that precedes publishing. Its failure is definite, because nothing has been published yet. */
const failDefinitely = async <T>(work: Promise<T>): Promise<T> => {
  try {
    return await work
  } catch (error) {
    throw new DefiniteError(fullMessageOf(error))
  }
}

/** Buffers the messages from the assigned partitions until the client polls them. */
class Consumer {
  private received: (readonly [partition: number, message: ConsumeMessage])[] = []
  private readonly tags: string[] = []
  private isCancelled = false
  private wake: () => void = () => {}

  constructor(private readonly channel: ConfirmChannel) {}

  async consume(partition: number, stream: string, from: number): Promise<void> {
    const receive = (message: ConsumeMessage | null): void => {
      if (message === null) this.isCancelled = true
      else this.received.push([partition, message])
      this.wake()
    }
    const offset = from === 0 ? 'first' : from
    const options = { arguments: { 'x-stream-offset': offset } }
    this.tags.push((await this.channel.consume(stream, receive, options)).consumerTag)
  }

  async cancel(): Promise<void> {
    for (const tag of this.tags) await this.channel.cancel(tag)
  }

  /**
   * Returns the buffered messages, after a short wait if there are none. An empty result does not imply the end of a
   * stream.
   */
  async poll(): Promise<NonNullable<LogPoll[1]>> {
    if (this.received.length === 0 && !this.isCancelled) {
      const arrival = new Promise<void>((resolve) => {
        this.wake = resolve
      })
      await Promise.race([arrival, pause(POLL_WAIT_MS)])
    }
    if (this.isCancelled) throw new Error('the broker cancelled the consumer')
    const messages: Record<string, (readonly [number, number])[]> = {}
    for (const [partition, message] of this.received) {
      const offset = parseInteger(message.properties.headers?.['x-stream-offset'])
      messages[partition] ??= []
      messages[partition].push([offset, parseInteger(message.content.toString())])
      // Each acknowledgement lets the broker send one more message.
      this.channel.ack(message)
    }
    this.received = []
    return messages
  }
}
