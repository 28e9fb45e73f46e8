/** RabbitMQ-specific tests: redelivery of unacknowledged messages, stream offsets, and leader failover. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../../harness/backends/cluster.ts'
import { dockerCluster } from '../../harness/backends/docker/docker.ts'
import { collectDefaults } from '../../harness/base/define.ts'
import type { Client, LogCall, QueueCall } from '../../harness/index.ts'
import { RabbitConnection } from './connection.ts'
import { QUEUE_NAME } from './control.ts'
import system from './index.ts'
import { openLog } from './log.ts'
import { openQueue } from './queue.ts'

const never = new AbortController().signal
const READY_MS = system.readyMs!
const dequeue: QueueCall = { f: 'dequeue', value: null }

/**
 * Dequeues until the broker no longer reports the count of held messages from before the last acknowledgement. AMQP has
 * no reply to an acknowledgement, so the broker may apply it after the next request.
 * @returns the first other value or error, as text
 */
const dequeueAfterAcknowledgement = async (client: Client<QueueCall>, heldBefore: number): Promise<string> => {
  let answer = ''
  const ask = async () => {
    answer = await client.invoke(dequeue, never).then(String, String)
    return answer
  }
  await expect.poll(ask).not.toContain(`not acknowledged: ${heldBefore}`)
  return answer
}

describe('a cluster of RabbitMQ nodes', () => {
  let cluster: RunningCluster
  const options = collectDefaults(system.options)
  const open = (node: number, receive = 'get'): Promise<Client<QueueCall>> =>
    openQueue({ cluster, node: cluster.nodes[node]!, options: { ...options, receive } })

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `rabbitmq-${process.pid}`,
      systemName: 'rabbitmq',
      system,
      nodes: 3,
      options,
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(READY_MS, never)
  }, READY_MS)
  afterAll(() => cluster?.down())

  it('redelivers a message if its client disconnects without acknowledging it', async () => {
    const clients = await Promise.all([open(0), open(1), open(2, 'subscribe')])
    const [writer, reader, subscriber] = clients
    for (const value of [1, 2]) await writer!.invoke({ f: 'enqueue', value }, never)

    const careless = await RabbitConnection.open(cluster.nodes[1]!)
    expect(await careless.channel.get(QUEUE_NAME)).toMatchObject({ content: Buffer.from('1') })
    expect(await subscriber!.invoke(dequeue, never)).toBe(2)
    // The dequeue must not report an empty queue, because another client holds an unacknowledged message.
    expect(await dequeueAfterAcknowledgement(reader!, 2)).toMatch(/not acknowledged: 1$/)
    careless.close()
    await expect.poll(() => reader!.invoke(dequeue, never).catch(() => 0)).toBe(1)
    expect(await dequeueAfterAcknowledgement(subscriber!, 1)).toBe('null')
    await Promise.all(clients.map((client) => client.close()))
  })

  it('reads a stream from a given offset on every node, and reports the offsets', async () => {
    const clients = await Promise.all(cluster.nodes.map((node) => openLog({ cluster, node, options })))
    const poll: LogCall = { f: 'poll', value: [['poll', null]] }
    for (const message of [5, 6, 7]) await clients[0]!.invoke({ f: 'send', value: [['send', 0, message]] }, never)
    for (const client of clients) {
      await client.invoke({ f: 'assign', value: [[0, 1]] }, never)
      const messages: unknown[] = []
      const more = async (): Promise<unknown> => {
        const [[, polled]] = (await client.invoke(poll, never)) as [['poll', Record<string, []>]]
        messages.push(...(polled[0] ?? []))
        return messages
      }
      await expect.poll(more, { timeout: 30_000 }).toEqual([
        [1, 6],
        [2, 7],
      ])
      await client.close()
    }
  })

  it('keeps confirmed messages when the leader of the queue is killed', async () => {
    const [leader] = await cluster.primaries()
    const other = cluster.nodes.findIndex(({ name }) => name !== leader)
    const client = await open(other)
    await client.invoke({ f: 'enqueue', value: 3 }, never)
    await cluster.processes!.kill([leader!])
    const again = async (): Promise<unknown> => {
      const reader = await open(other)
      return reader
        .invoke(dequeue, AbortSignal.timeout(3000))
        .catch(() => 0)
        .finally(() => reader.close())
    }
    await expect.poll(again, { timeout: 60_000 }).toBe(3)
    await client.close()
  })
})
