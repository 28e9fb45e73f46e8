/**
 * A partitioned log, such as a Kafka topic. Each thread sends unique messages, polls from its own offset, and
 * occasionally seeks back to an earlier one. After healing, an end marker is sent to each partition, and every thread
 * reads every partition from the beginning up to that marker.
 */

import { logChecker } from '../checkers/data-types/log/index.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type Generator, type LogCall } from '../harness/index.ts'
import {
  done,
  eachThread,
  iterate,
  limit,
  milliseconds,
  phases,
  reserve,
  type Stream,
  sequence,
  stream,
  timeLimit,
  untilOk,
} from '../harness/run/generators/index.ts'
import { findNextOffsets } from './shared/keyed-logs.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const poll: LogCall = { f: 'poll', value: [['poll', null]] }

/** The maximum number of attempts to send an end marker. */
const MAX_END_MARKER_ATTEMPTS = 20

/** One in this many calls is an `assign` that seeks back to an earlier offset. */
const CALLS_PER_ASSIGNMENT = 60

export const logOptions = {
  partitions: {
    type: 'integer',
    summary: 'number of partitions',
    min: 1,
    max: 1000,
    default: 2,
    drawn: [1, 4],
  },
  commits: {
    type: 'flag',
    summary: 'whether one client polls in a consumer group and commits its offsets',
    default: false,
  },
  'read-ms': {
    type: 'integer',
    summary: 'time for reading all partitions at the end',
    unit: 'ms',
    min: 1,
    max: 600_000,
    default: 60_000,
  },
} as const

export default defineWorkload({
  summary: 'a log with partitions: are messages lost, repeated, skipped or out of order?',
  client: 'log',
  safe: ['assign', 'subscribe', 'poll'],
  promises: promiseLevelsByWorkload.once,
  options: logOptions,
  drawOptions: ({ hasConsumerGroups }, random) => (hasConsumerGroups ? { commits: random.pick(['yes', 'no']) } : {}),
  plan({ random, options }) {
    const partitions = Array.from({ length: options.partitions }, (_, number) => number)
    const randomStream = stream(random.fork('log').seed)
    const others = sendAndPoll({ randomStream, partitions, nextMessage: 0, positions: new Map() })
    const commits = options.commits
    return {
      generator: commits ? reserve([[1, consumeInGroup({ f: 'subscribe', value: partitions })]], others) : others,
      final: phases(
        reserve([[1, sequence(...partitions.map(sendEndMarker))]], done),
        timeLimit(milliseconds(options['read-ms']), eachThread(readAll(partitions, newReader(partitions)))),
      ),
      checkers: {
        log: logChecker,
        stats: createStatsChecker({ needs: ['send', 'poll', ...(commits ? ['commit'] : [])] }),
      },
    }
  },
})

/**
 * Models a consumer that keeps restarting: subscribes, polls until it gets messages, commits their offsets, and
 * repeats.
 */
const consumeInGroup = (subscribe: LogCall, call = subscribe): Generator<LogCall> => ({
  step({ free: [thread], time }) {
    if (thread === undefined) return { kind: 'pending', next: this }
    return { kind: 'call', call, at: time, thread, next: this }
  },
  update(_, event) {
    if (event.process === 'nemesis' || event.type === 'invoke') return this
    if (event.type !== 'ok' || event.f === 'commit') return consumeInGroup(subscribe)
    const value = event.f === 'poll' ? findNextOffsets(event.value) : []
    return consumeInGroup(subscribe, value.length === 0 ? poll : { f: 'commit', value })
  },
})

/** The offset that a client polls next, by partition. */
type Positions = ReadonlyMap<number, number>

interface State {
  readonly randomStream: Stream
  readonly partitions: readonly number[]
  /** The next unique message to send. */
  readonly nextMessage: number
  /** The poll offsets of each thread. A thread without an entry must call `assign` first. */
  readonly positions: ReadonlyMap<number, Positions>
}

const sendAndPoll = (state: State): Generator<LogCall> => ({
  step(context) {
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const [call, next] = nextCall(state, state.positions.get(thread))
    return { kind: 'call', call, at: context.time, thread, next: sendAndPoll(next) }
  },
  update(context, event) {
    if (event.process === 'nemesis' || event.type === 'invoke') return this
    const thread = context.threadOf(event.process)
    const positions = new Map(state.positions)
    const threadPositions = state.positions.get(thread)
    if (event.type !== 'ok') positions.delete(thread)
    else if (event.f === 'assign') positions.set(thread, new Map(event.value))
    else if (event.f === 'poll' && threadPositions !== undefined)
      positions.set(thread, new Map([...threadPositions, ...findNextOffsets(event.value)]))
    else return this
    return sendAndPoll({ ...state, positions })
  },
})

const nextCall = (state: State, threadPositions: Positions | undefined): readonly [LogCall, State] => {
  const { partitions, nextMessage } = state
  const [kind, afterKind] = state.randomStream.int(0, CALLS_PER_ASSIGNMENT - 1)
  const [perMille, randomStream] = afterKind.int(0, 999)
  if (threadPositions === undefined || kind === 0) {
    const from = (partition: number): number => Math.floor(((threadPositions?.get(partition) ?? 0) * perMille) / 1000)
    const value = partitions.map((partition) => [partition, from(partition)] as const)
    return [
      { f: 'assign', value },
      { ...state, randomStream },
    ]
  }
  if (kind % 2 === 0) return [poll, { ...state, randomStream }]
  const partition = partitions[perMille % partitions.length]!
  return [
    { f: 'send', value: [['send', partition, nextMessage]] },
    { ...state, randomStream, nextMessage: nextMessage + 1 },
  ]
}

/** Sends end markers to a partition until one is acknowledged. End markers are negative numbers. */
const sendEndMarker = (partition: number): Generator<LogCall> =>
  untilOk(
    limit(
      MAX_END_MARKER_ATTEMPTS,
      iterate<number, LogCall>(1, (turn) => [{ f: 'send', value: [['send', partition, -turn]] }, turn + 1]),
    ),
  )

interface Reader {
  readonly isAssigned: boolean
  /** The partitions whose end marker the reader has not seen yet. */
  readonly unfinished: readonly number[]
  /** Whether the last poll returned no messages. */
  readonly isIdle: boolean
}

const newReader = (partitions: readonly number[]): Reader => ({
  isAssigned: false,
  unfinished: partitions,
  isIdle: false,
})

/**
 * Reads all partitions from offset 0 until it has seen every end marker and a poll is empty. Starts over after an
 * error.
 */
const readAll = (partitions: readonly number[], reader: Reader): Generator<LogCall> => ({
  step(context) {
    if (reader.unfinished.length === 0 && reader.isIdle) return { kind: 'done' }
    const thread = context.free[0]
    if (thread === undefined) return { kind: 'pending', next: this }
    const call: LogCall = reader.isAssigned
      ? poll
      : { f: 'assign', value: partitions.map((partition) => [partition, 0]) }
    return { kind: 'call', call, at: context.time, thread, next: this }
  },
  update(_, event) {
    if (event.type === 'invoke') return this
    if (event.type !== 'ok') return readAll(partitions, newReader(partitions))
    if (event.f !== 'poll') return readAll(partitions, { ...reader, isAssigned: true })
    const polled = event.value.flatMap(([, messages]) => Object.entries(messages ?? {}))
    const ended = polled
      .filter(([, messages]) => messages.some(([, message]) => message < 0))
      .map(([partition]) => Number(partition))
    return readAll(partitions, {
      isAssigned: true,
      unfinished: reader.unfinished.filter((partition) => !ended.includes(partition)),
      isIdle: polled.every(([, messages]) => messages.length === 0),
    })
  },
})
