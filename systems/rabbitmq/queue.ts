/**
 * The queue of RabbitMQ. An enqueue waits for the broker's confirm. If a dequeue fails, the connection closes, and the broker
 * delivers its message again.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { ConfirmChannel, Message } from 'amqplib'
import type { Client, ClientContext, QueueCall } from '../../harness/index.ts'
import { clientOn } from '../shared/clients.ts'
import { onQueue } from '../shared/queues.ts'
import { Connection } from './connection.ts'
import { ask, QUEUE } from './control.ts'
import { classifyError } from './errors.ts'

/** How long a subscription waits for a message. */
const PATIENCE_MS = 100
const CONSUMER_TAG = 'schism'

export const openQueue = async (context: ClientContext): Promise<Client<QueueCall>> => {
  const { cluster, node, options } = context
  const connection = await Connection.open(node)
  const { channel } = connection
  const receive = options.receive === 'subscribe' ? subscribe : get
  const perform = onQueue(cluster, {
    enqueue: (element) => connection.publish(QUEUE, String(element)),
    receive: async () => {
      const message = await receive(channel)
      if (message === undefined) return undefined
      return { text: message.content.toString(), acknowledge: () => channel.ack(message) }
    },
    count: (signal) => ask(node, 'count', signal),
  })
  return { ...clientOn(connection, perform, classifyError), safe: ['dequeue'] }
}

/** Receives one message; undefined if none is ready. */
type Receive = (channel: ConfirmChannel) => Promise<Message | undefined>

const get: Receive = async (channel) => (await channel.get(QUEUE)) || undefined

/** Subscribes, waits for one message and cancels the subscription. */
const subscribe: Receive = async (channel) => {
  await channel.prefetch(1)
  let received: Message | undefined
  const arrival = new Promise<void>((resolve) => {
    const receive = (message: Message | null): void => {
      received = message ?? undefined
      resolve()
    }
    channel.consume(QUEUE, receive, { consumerTag: CONSUMER_TAG }).catch(resolve)
  })
  await Promise.race([arrival, pause(PATIENCE_MS)])
  // Wait for the cancellation before looking at `received`, because the broker may deliver a message until then.
  await channel.cancel(CONSUMER_TAG)
  return received ?? get(channel)
}
