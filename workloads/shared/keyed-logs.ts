/**
 * Generators for Maelstrom's version of Jepsen's Kafka test: many short logs, one per key. A client polls the keys of
 * its latest assignment. At the end, every client reads every log from the beginning.
 */

import type { Generator, LogCall, LogPoll, LogSend } from '../../harness/index.ts'
import { type Draws, milliseconds } from '../../harness/run/generators/index.ts'

/** An offset for each key. */
export type OffsetsByKey = ReadonlyMap<number, number>

/**
 * An `assign` call of the final reads. Unlike other assignments, it does not make the client fetch the committed
 * offsets.
 */
export type RewindCall = LogCall & { readonly isRewind: true }

/**
 * The next action of a client: `[key, message]` sends the message, and `[key]` polls. For a poll, the key is only used
 * if the client must first be assigned a key.
 */
export type SendOrPoll = readonly [key: number, message?: number]

const poll: LogCall = { f: 'poll', value: [['poll', null]] }

const CALLS_PER_ASSIGNMENT = 64

/** One in this many assignments also includes every key that still has unread messages. */
const CATCH_UP_ONE_IN = 3

/** For each key, the offset after the last message that a poll returned. */
export const findNextOffsets = (polls: readonly LogPoll[]): readonly (readonly [number, number])[] =>
  polls
    .flatMap(([, messages]) => Object.entries(messages ?? {}))
    .filter(([, messages]) => messages.length > 0)
    .map(([key, messages]) => [Number(key), messages.at(-1)![0] + 1])

/** The key of an acknowledged send, and the offset after its message. */
export const findEndOffset = ([[, key, placed]]: readonly [LogSend]): readonly [number, number] => [
  key,
  (placed as readonly [number, number])[0] + 1,
]

export interface SendPollState {
  readonly keyChoices: Generator<{ readonly f: 'txn'; readonly value: readonly SendOrPoll[] }>
  readonly randomStream: Draws['stream']
  /**
   * The next poll offsets of each thread. A thread has no entry until its first assignment, and loses its entry after
   * an error.
   */
  readonly positions: ReadonlyMap<number, OffsetsByKey>
  /** The end offsets of the logs that still have messages no poll has returned. */
  readonly unread: OffsetsByKey
}

/** Generates sends and polls forever. Sends need no assignment, so a failed assignment does not block them. */
export const generateSendsAndPolls = (state: SendPollState): Generator<LogCall> => ({
  step(context) {
    const step = state.keyChoices.step(context)
    if (step.kind !== 'call') return { kind: 'pending', next: this }
    const [key, message] = step.call.value[0]!
    const [kind, afterKind] = state.randomStream.int(1, CALLS_PER_ASSIGNMENT)
    const [catchUp, randomStream] = afterKind.int(1, CATCH_UP_ONE_IN)
    const threadPositions = state.positions.get(step.thread)
    if (kind === 1 || (message === undefined && threadPositions === undefined)) {
      const keys = new Set([key, ...(catchUp === 1 ? state.unread.keys() : [])])
      const value = [...keys].map((one) => [one, threadPositions?.get(one) ?? 0] as const)
      // If this assignment displaces a send, keep the send for the next step, so that the key's message numbers have no
      // gaps.
      const keyChoices = message === undefined ? step.next : state.keyChoices
      return {
        ...step,
        call: { f: 'assign', value },
        next: generateSendsAndPolls({ ...state, randomStream, keyChoices }),
      }
    }
    const call: LogCall = message === undefined ? poll : { f: 'send', value: [['send', key, message]] }
    return {
      ...step,
      call,
      next: generateSendsAndPolls({ ...state, randomStream, keyChoices: step.next }),
    }
  },
  update(context, event) {
    if (event.process === 'nemesis' || event.type === 'invoke') return this
    const thread = context.threadOf(event.process)
    const positions = new Map(state.positions)
    const unread = new Map(state.unread)
    if (event.type !== 'ok') positions.delete(thread)
    else if (event.f === 'assign') positions.set(thread, new Map(event.value))
    else if (event.f === 'send') {
      const [key, end] = findEndOffset(event.value)
      unread.set(key, Math.max(end, unread.get(key) ?? end))
    } else if (event.f === 'poll') {
      const next = new Map(findNextOffsets(event.value))
      positions.set(thread, new Map([...(positions.get(thread) ?? []), ...next]))
      for (const [key, offset] of next) if (offset >= (unread.get(key) ?? 0)) unread.delete(key)
    }
    return generateSendsAndPolls({ ...state, positions, unread })
  },
})

/**
 * The final reads poll keys in batches of this size, because polling hundreds of keys could time out in a correct
 * program.
 */
const KEYS_PER_POLL = 32

/** The pause after a call that made no progress. */
const PAUSE_NS = milliseconds(50)

interface Reader {
  /** For each key, the offset after the last acknowledged message. */
  readonly ends: OffsetsByKey
  readonly idleTimeoutNs: number
  /** The keys that are not fully read yet, each with the next offset to poll. */
  readonly unfinished: readonly (readonly [key: number, offset: number])[]
  /** How many keys at the front of `unfinished` are currently assigned. */
  readonly assigned: number
  /** When the reader last received a message. Undefined until its first call. */
  readonly progressAt: number | undefined
  readonly nextAt: number
}

/** Makes one client read every log to its end. It gives up after `idleTimeoutNs` without a new message. */
export const readLogs = (ends: OffsetsByKey, idleTimeoutNs: number): Generator<LogCall> => {
  const unfinished = [...ends.keys()].map((key) => [key, 0] as const)
  return read({ ends, idleTimeoutNs, unfinished, assigned: 0, progressAt: undefined, nextAt: 0 })
}

const read = (reader: Reader): Generator<LogCall> => ({
  step({ free: [thread], time }) {
    const { unfinished, assigned, idleTimeoutNs, progressAt = time, nextAt } = reader
    if (thread === undefined) return { kind: 'pending', next: this }
    if (unfinished.length === 0 || time - progressAt > idleTimeoutNs) return { kind: 'done' }
    const rewind: RewindCall = {
      f: 'assign',
      value: unfinished.slice(0, KEYS_PER_POLL),
      isRewind: true,
    }
    const call = assigned > 0 ? poll : rewind
    const next = read({ ...reader, progressAt })
    return { kind: 'call', call, at: Math.max(time, nextAt), thread, next }
  },
  update({ time }, event) {
    if (event.type === 'invoke') return this
    const { ends, unfinished, assigned } = reader
    if (event.type === 'ok' && event.f === 'assign') return read({ ...reader, assigned: event.value.length })
    const nextOffsets = event.type === 'ok' && event.f === 'poll' ? new Map(findNextOffsets(event.value)) : undefined
    const [batch, rest] = [unfinished.slice(0, assigned), unfinished.slice(assigned)]
    // Without progress, move this batch to the back and try the other keys first.
    if (!batch.some(([key, offset]) => (nextOffsets?.get(key) ?? offset) > offset))
      return read({
        ...reader,
        unfinished: [...rest, ...batch],
        assigned: 0,
        nextAt: time + PAUSE_NS,
      })
    const stillUnfinished = batch
      .map(([key, offset]) => [key, Math.max(offset, nextOffsets!.get(key) ?? offset)] as const)
      .filter(([key, offset]) => offset < ends.get(key)!)
    return read({
      ...reader,
      unfinished: [...stillUnfinished, ...rest],
      assigned: stillUnfinished.length,
      progressAt: time,
    })
  },
})
