/**
 * Clients enqueue unique elements and dequeue at about the same rate, so that the queue stays short but is rarely empty.
 * After healing, all threads drain the queue, and wait for late messages if the promise allows them. Every acknowledged
 * element must have been dequeued by then.
 */

import { createTotalQueueChecker } from '../checkers/data-types/total-queue/index.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type Generator, type QueueCall } from '../harness/index.ts'
import {
  done,
  milliseconds,
  type Stream,
  stream,
  timeLimit,
} from '../harness/run/generators/index.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const dequeue: QueueCall = { f: 'dequeue', value: null }

export default defineWorkload({
  summary: 'a queue: does every acknowledged message come out?',
  client: 'queue',
  safe: [],
  promises: promiseLevelsByWorkload.queue,
  options: {
    backlog: {
      type: 'integer',
      summary: 'messages in the queue on average',
      min: 1,
      max: 1_000_000,
      default: 50,
      drawn: [5, 500],
    },
    'drain-ms': {
      type: 'integer',
      summary: 'time for emptying the queue at the end',
      unit: 'ms',
      min: 1,
      max: 600_000,
      default: 90_000,
    },
    'settle-ms': {
      ...settleTimeOption,
      summary:
        'below linearizable: time for late messages to arrive after the queue was found empty',
    },
  },
  plan({ random, options, level }) {
    const [acknowledged, dequeued] = [new Set<number>(), new Set<number | null>()]
    const drainOptions = {
      settleNs: level === 'linearizable' ? 0 : milliseconds(options['settle-ms']),
      isAnyMissing: () => [...acknowledged].some((element) => !dequeued.has(element)),
    }
    return {
      generator: enqueueAndDequeue({
        randomStream: stream(random.fork('queue').seed),
        backlog: options.backlog,
        nextElement: 0,
        size: 0,
      }),
      observe: ({ type, f, value }) => {
        if (type === 'ok' && f === 'enqueue') acknowledged.add(value)
        if (type === 'ok' && f === 'dequeue') dequeued.add(value)
      },
      final: timeLimit(
        milliseconds(options['drain-ms']) + drainOptions.settleNs,
        drain(drainOptions, 0),
      ),
      checkers: {
        'total-queue': createTotalQueueChecker({
          delivery: level === 'at-least-once' ? level : 'exactly-once',
        }),
        stats: createStatsChecker({ needs: ['enqueue', 'dequeue'] }),
      },
    }
  },
})

interface State {
  readonly randomStream: Stream
  readonly backlog: number
  /** The next unique element to enqueue. */
  readonly nextElement: number
  /** The estimated queue length: acknowledged enqueues minus successful dequeues. */
  readonly size: number
}

/** Mixes enqueues and dequeues. The longer the queue, the likelier a dequeue, which keeps its length near `backlog`. */
const enqueueAndDequeue = (state: State): Generator<QueueCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const [threshold, randomStream] = state.randomStream.int(1, 2 * state.backlog)
    const shouldDequeue = threshold <= state.size
    const call: QueueCall = shouldDequeue ? dequeue : { f: 'enqueue', value: state.nextElement }
    const next = enqueueAndDequeue({
      ...state,
      randomStream,
      nextElement: state.nextElement + (shouldDequeue ? 0 : 1),
    })
    return { kind: 'call', call, at: context.time, thread, next }
  },
  update(_, { type, f, value }) {
    if (type !== 'ok' || value === null) return this
    return enqueueAndDequeue({ ...state, size: state.size + (f === 'enqueue' ? 1 : -1) })
  },
})

/** While draining, a thread pauses this long after an empty dequeue or an error, so that other clients can release their messages. */
const PAUSE_NS = milliseconds(50)

/** How long the final dequeues wait for messages that are late. */
interface DrainOptions {
  readonly settleNs: number
  readonly isAnyMissing: () => boolean
}

/**
 * Dequeues until the queue is empty and either no element is missing or the settling time is over.
 * @param from the earliest time of the next call, in ns
 * @param end the end of the settling time, in ns; unset until the queue is first found empty
 */
const drain = (drainOptions: DrainOptions, from: number, end?: number): Generator<QueueCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    return { kind: 'call', call: dequeue, at: Math.max(from, context.time), thread, next: this }
  },
  update({ time }, { type, f, value }) {
    if (type === 'fail' || type === 'info') return drain(drainOptions, time + PAUSE_NS, end)
    if (type !== 'ok' || f !== 'dequeue' || value !== null) return this
    const until = end ?? time + drainOptions.settleNs
    return time < until && drainOptions.isAnyMissing()
      ? drain(drainOptions, time + PAUSE_NS, until)
      : done
  },
})
