/**
 * Helpers for queue clients. A system supplies enqueue, receive and count, and these helpers build a dequeue from them.
 */
import { type Cluster, monotonicMs, type QueueCall } from '../../harness/index.ts'
import { type PerformCall, parseInteger } from './clients.ts'

/** The operations that a queue offers. */
export interface QueueOperations {
  enqueue(element: number): Promise<unknown>
  /** Receives one message, which stays in the queue until it is acknowledged; undefined if none is ready. */
  receive(): Promise<{ readonly text: string; readonly acknowledge: () => void } | undefined>
  /** How many messages the queue holds, including those that clients have received and not acknowledged. */
  count(signal: AbortSignal): Promise<number>
}

/** Adapts a system's queue operations to the calls of the queue workload. */
export const adaptQueue =
  (cluster: Cluster, queue: QueueOperations): PerformCall<QueueCall> =>
  async (call, signal) => {
    if (call.f === 'enqueue') {
      await queue.enqueue(call.value)
      return call.value
    }
    const message = await queue.receive()
    if (message === undefined) return confirmEmpty(cluster, await queue.count(signal))
    heldSince.delete(cluster)
    const element = parseInteger(message.text)
    // Return right after acknowledging: a message that is acknowledged but not returned would look lost.
    message.acknowledge()
    return element
  }

/**
 * How long to wait for a redelivery. A queue redelivers a message once it notices that the consumer is gone, which
 * after a partition may take as long as the partition lasted. A message that is held for longer is treated as gone.
 */
const HELD_LIMIT_MS = 45_000

/**
 * When a dequeue first found only unacknowledged messages. Reset when a client receives a message or the queue is
 * empty.
 */
const heldSince = new WeakMap<Cluster, number>()

/**
 * Returns null if the queue is empty, or if its messages have been held past `HELD_LIMIT_MS`.
 * @throws if unacknowledged messages may still be redelivered
 */
const confirmEmpty = (cluster: Cluster, count: number): null => {
  if (count === 0) {
    heldSince.delete(cluster)
    return null
  }
  const since = heldSince.getOrInsertComputed(cluster, monotonicMs)
  if (monotonicMs() - since > HELD_LIMIT_MS) return null
  throw new Error(`messages that clients have received and not acknowledged: ${count}`)
}
