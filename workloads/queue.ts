/**
 * Clients enqueue unique elements and dequeue at about the same rate, so that the queue stays short. From time to time
 * they keep it nearly empty, so that a dequeue races with the enqueue of its element. A linearizable queue must also
 * keep their order. After healing, all threads drain the queue, and wait for late messages if the promise allows them.
 * Every acknowledged element must have been dequeued by then.
 */

import type { Model } from '../checkers/core/model.ts'
import { createTotalQueueChecker } from '../checkers/data-types/total-queue/index.ts'
import queue from '../checkers/models/queue.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { linearizable } from '../checkers/strong-consistency/linearizable/index.ts'
import { defineWorkload, type Generator, type QueueCall } from '../harness/index.ts'
import { done, milliseconds, type Stream, stream, timeLimit } from '../harness/run/generators/index.ts'
import { chooseLatePauseNs } from '../harness/run/generators/patience.ts'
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
    settle: {
      ...settleTimeOption,
      summary: 'below linearizable: time for late messages to arrive after the queue was found empty',
    },
  },
  plan({ random, options, level }) {
    const [acknowledged, dequeued] = [new Set<number>(), new Set<number | null>()]
    const drainOptions = {
      settleNs: level === 'linearizable' ? 0 : milliseconds(options.settle),
      isAnyMissing: () => [...acknowledged].some((element) => !dequeued.has(element)),
    }
    return {
      generator: enqueueAndDequeue({
        randomStream: stream(random.fork('queue').seed),
        backlog: options.backlog,
        nextElement: 0,
        size: 0,
        calls: 0,
      }),
      observe: ({ type, f, value }) => {
        if (type === 'ok' && f === 'enqueue') acknowledged.add(value)
        if (type === 'ok' && f === 'dequeue') dequeued.add(value)
      },
      final: drainWithin(milliseconds(options['drain-ms']), drainOptions),
      checkers: {
        'total-queue': createTotalQueueChecker({
          delivery: level === 'at-least-once' ? level : 'exactly-once',
        }),
        ...(level === 'linearizable' && { linearizable: linearizable(queue as Model) }),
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
  readonly calls: number
}

/**
 * After three periods with a backlog, the queue is nearly empty for one. A period has this many calls per element of
 * the backlog.
 */
const CALLS_PER_PERIOD = 4
const PERIODS = 4

/** Mixes enqueues and dequeues. The longer the queue, the likelier a dequeue, which keeps its length near `backlog`. */
const enqueueAndDequeue = (state: State): Generator<QueueCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const { backlog, calls } = state
    const isNearlyEmpty = Math.floor(calls / (CALLS_PER_PERIOD * backlog)) % PERIODS === PERIODS - 1
    // With a threshold of 0, a client also dequeues from a queue that it expects to be empty.
    const [threshold, randomStream] = isNearlyEmpty
      ? state.randomStream.int(0, 1)
      : state.randomStream.int(1, 2 * backlog)
    const shouldDequeue = threshold <= state.size
    const call: QueueCall = shouldDequeue ? dequeue : { f: 'enqueue', value: state.nextElement }
    const next = enqueueAndDequeue({
      ...state,
      randomStream,
      calls: calls + 1,
      nextElement: state.nextElement + (shouldDequeue ? 0 : 1),
    })
    return { kind: 'call', call, at: context.time, thread, next }
  },
  update(_, { type, f, value }) {
    if (type !== 'ok' || value === null) return this
    return enqueueAndDequeue({ ...state, size: state.size + (f === 'enqueue' ? 1 : -1) })
  },
})

/**
 * While draining, a thread pauses this long after an empty dequeue or an error, so that other clients can release their
 * messages.
 */
const PAUSE_NS = milliseconds(50)

/** How long the final dequeues wait for messages that are late. */
interface DrainOptions {
  readonly settleNs: number
  /** The extra time of the run. */
  readonly extraNs?: number
  readonly isAnyMissing: () => boolean
}

const drainWithin = (drainNs: number, drainOptions: DrainOptions): Generator<QueueCall> => ({
  step(context) {
    const { settleNs } = drainOptions
    const extraNs = settleNs > 0 ? (context.patience?.extraNs ?? 0) : 0
    return timeLimit(drainNs + settleNs + extraNs, drain({ ...drainOptions, extraNs }, 0)).step(context)
  },
  update() {
    return this
  },
})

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
  update({ time, patience }, { type, f, value }) {
    const { settleNs, extraNs = 0, isAnyMissing } = drainOptions
    const isLate = extraNs > 0 && end !== undefined && time >= end
    const next = time + (isLate ? chooseLatePauseNs(time - end + settleNs) : PAUSE_NS)
    if (type === 'fail' || type === 'info') return drain(drainOptions, next, end)
    if (type !== 'ok' || f !== 'dequeue' || value !== null) return this
    const until = end ?? time + settleNs
    if (isLate) patience?.report({ outcome: isAnyMissing() ? 'stuck' : 'recovered', at: time })
    return time < until + extraNs && isAnyMissing() ? drain(drainOptions, next, until) : done
  },
})
