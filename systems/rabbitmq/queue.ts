/**
 * The queue of RabbitMQ. An enqueue waits for the broker's confirm. If a dequeue fails, the connection closes, and the
 * broker delivers its message again.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { ConfirmChannel, Message } from 'amqplib'
import type { Client, ClientContext, QueueCall } from '../../harness/index.ts'
import { createClient } from '../shared/clients.ts'
import { adaptQueue } from '../shared/queues.ts'
import { RabbitConnection } from './connection.ts'
import { QUEUE_NAME, queryNode } from './control.ts'
import { classifyError } from './errors.ts'

/** How long a subscription waits for a message. */
const RECEIVE_WAIT_MS = 100
const CONSUMER_TAG = 'schism'

export const openQueue = async (context: ClientContext): Promise<Client<QueueCall>> => {
  const { cluster, node, options } = context
  const connection = await RabbitConnection.open(node)
  const { channel } = connection
  const receive = options.receive === 'subscribe' ? subscribe : get
  const perform = adaptQueue(cluster, {
    enqueue: (element) => connection.publish(QUEUE_NAME, String(element)),
    receive: async () => {
      const message = await receive(channel)
      if (message === undefined) return undefined
      return { text: message.content.toString(), acknowledge: () => channel.ack(message) }
    },
    count: (signal) => queryNode(node, 'count', signal),
  })
  return { ...createClient(connection, perform, classifyError), safe: ['dequeue'] }
}

/** Receives one message; undefined if none is ready. */
type Receive = (channel: ConfirmChannel) => Promise<Message | undefined>

const get: Receive = async (channel) => (await channel.get(QUEUE_NAME)) || undefined

/** Subscribes, waits for one message and cancels the subscription. */
const subscribe: Receive = async (channel) => {
  await channel.prefetch(1)
  let received: Message | undefined
  const arrival = new Promise<void>((resolve) => {
    const receive = (message: Message | null): void => {
      received = message ?? undefined
      resolve()
    }
    channel.consume(QUEUE_NAME, receive, { consumerTag: CONSUMER_TAG }).catch(resolve)
  })
  await Promise.race([arrival, pause(RECEIVE_WAIT_MS)])
  // Wait for the cancellation before looking at `received`, because the broker may deliver a message until then.
  await channel.cancel(CONSUMER_TAG)
  return received ?? get(channel)
}
