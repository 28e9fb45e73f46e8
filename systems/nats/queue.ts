/** A queue: all clients receive from one consumer, which delivers a message again if it is not acknowledged in time. */
import type { Client, ClientContext, QueueCall } from '../../harness/index.ts'
import { clientOn } from '../shared/clients.ts'
import { onQueue } from '../shared/queues.ts'
import { Connection } from './connection.ts'
import { classifyError } from './errors.ts'
import { countUnacknowledged, createQueue, nextOfQueue, publish, QUEUE_SUBJECT } from './stream.ts'

export const openQueue = async ({ cluster, node }: ClientContext): Promise<Client<QueueCall>> => {
  const connection = await Connection.open(node)
  let isCreated = false
  const perform = onQueue(cluster, {
    enqueue: (element) => publish(connection, QUEUE_SUBJECT, String(element)),
    receive: async () => {
      if (!isCreated) await createQueue(connection)
      isCreated = true
      const message = await nextOfQueue(connection)
      if (message === undefined) return undefined
      return { text: message.string(), acknowledge: () => message.respond() }
    },
    count: () => countUnacknowledged(connection),
  })
  return { ...clientOn(connection, perform, classifyError), safe: ['dequeue'] }
}
