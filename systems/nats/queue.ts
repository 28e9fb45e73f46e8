/** A queue: all clients receive from one consumer, which delivers a message again if it is not acknowledged in time. */
import type { Client, ClientContext, QueueCall } from '../../harness/index.ts'
import { createClient } from '../shared/clients.ts'
import { adaptQueue } from '../shared/queues.ts'
import { NatsServerConnection } from './connection.ts'
import { classifyError } from './errors.ts'
import { countUnacknowledged, createQueueConsumer, fetchFromQueue, publish, QUEUE_SUBJECT } from './stream.ts'

export const openQueue = async ({ cluster, node }: ClientContext): Promise<Client<QueueCall>> => {
  const connection = await NatsServerConnection.open(node)
  let isCreated = false
  const perform = adaptQueue(cluster, {
    enqueue: (element) => publish(connection, QUEUE_SUBJECT, String(element)),
    receive: async () => {
      if (!isCreated) await createQueueConsumer(connection)
      isCreated = true
      const message = await fetchFromQueue(connection)
      if (message === undefined) return undefined
      return { text: message.string(), acknowledge: () => message.respond() }
    },
    count: () => countUnacknowledged(connection),
  })
  return { ...createClient(connection, perform, classifyError), safe: ['dequeue'] }
}
