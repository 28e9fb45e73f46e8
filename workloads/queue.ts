/**
 * A queue: every enqueue carries a new element, and other clients dequeue elements at the same rate, so that the queue stays
 * short but seldom empty. When the faults are healed, all threads dequeue until the queue is empty, and wait
 * for late messages if the promise allows them. Then every acknowledged
 * element must have come out.
 */

import { totalQueueWith } from '../checkers/data-types/total-queue/index.ts'
import { stats } from '../checkers/run/stats.ts'
import { done, milliseconds, type Stream, stream, timeLimit } from '../harness/generators/index.ts'
import { defineWorkload, type Generator, type QueueCall } from '../harness/index.ts'
import { settleOption } from './shared/keys.ts'
import { promiseTable } from './shared/promise-table.ts'

const dequeue: QueueCall = { f: 'dequeue', value: null }

export default defineWorkload({
  summary: 'a queue: does every acknowledged message come out?',
  client: 'queue',
  safe: [],
  promises: promiseTable.queue,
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
      ...settleOption,
      summary:
        'below linearizable: time for late messages to arrive after the queue was found empty',
    },
  },
  plan({ random, options, level }) {
    const [acknowledged, dequeued] = [new Set<number>(), new Set<number | null>()]
    const patience = {
      settleNs: level === 'linearizable' ? 0 : milliseconds(options['settle-ms']),
      isAnyMissing: () => [...acknowledged].some((element) => !dequeued.has(element)),
    }
    return {
      generator: exchange({
        chance: stream(random.fork('queue').seed),
        backlog: options.backlog,
        fresh: 0,
        size: 0,
      }),
      observe: ({ type, f, value }) => {
        if (type === 'ok' && f === 'enqueue') acknowledged.add(value)
        if (type === 'ok' && f === 'dequeue') dequeued.add(value)
      },
      final: timeLimit(milliseconds(options['drain-ms']) + patience.settleNs, drain(patience, 0)),
      checkers: {
        'total-queue': totalQueueWith({
          delivery: level === 'at-least-once' ? level : 'exactly-once',
        }),
        stats: stats({ needs: ['enqueue', 'dequeue'] }),
      },
    }
  },
})

interface State {
  readonly chance: Stream
  readonly backlog: number
  /** The next new element. */
  readonly fresh: number
  /** Acknowledged elements that have not come out. */
  readonly size: number
}

/** Enqueues and dequeues, more dequeues the longer the queue is. */
const exchange = (state: State): Generator<QueueCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const [drawn, chance] = state.chance.int(1, 2 * state.backlog)
    const isFull = drawn <= state.size
    const call: QueueCall = isFull ? dequeue : { f: 'enqueue', value: state.fresh }
    const next = exchange({ ...state, chance, fresh: state.fresh + (isFull ? 0 : 1) })
    return { kind: 'call', call, at: context.time, thread, next }
  },
  update(_, { type, f, value }) {
    if (type !== 'ok' || value === null) return this
    return exchange({ ...state, size: state.size + (f === 'enqueue' ? 1 : -1) })
  },
})

/** A pause after an error, which is often that other clients still have messages, and after an empty answer. */
const PAUSE_NS = milliseconds(50)

/** How long the final dequeues wait for messages that are late. */
interface Patience {
  readonly settleNs: number
  readonly isAnyMissing: () => boolean
}

/**
 * Dequeues until the queue is empty, and nothing is missing or the settling time is over.
 * @param from not before this time, ns
 * @param end when the settling time is over, ns; absent until the queue is empty for the first time
 */
const drain = (patience: Patience, from: number, end?: number): Generator<QueueCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    return { kind: 'call', call: dequeue, at: Math.max(from, context.time), thread, next: this }
  },
  update({ time }, { type, f, value }) {
    if (type === 'fail' || type === 'info') return drain(patience, time + PAUSE_NS, end)
    if (type !== 'ok' || f !== 'dequeue' || value !== null) return this
    const until = end ?? time + patience.settleNs
    return time < until && patience.isAnyMissing() ? drain(patience, time + PAUSE_NS, until) : done
  },
})
