/** Checks individual reads for duplicates, phantoms and staleness. */
import { NONE } from '../../core/history/history.ts'
import type { Meter } from '../../shared/limits.ts'
import type { Channel, Log } from './channel.ts'

export interface MessageInRead {
  readonly message: number
  readonly read: Log
}

/** Messages that a read shows more than once, each with the first such read. */
export const findDuplicates = (channel: Channel, meter: Meter): readonly MessageInRead[] =>
  findMessages(
    channel,
    meter,
    (message, { end }, isRepeated) => isRepeated && channel.isSentBy(message, end),
  )

/** Messages that a read shows before they were broadcast, each with the first such read. */
export const findPhantoms = (channel: Channel, meter: Meter): readonly MessageInRead[] =>
  findMessages(channel, meter, (message, { end }) => !channel.isSentBy(message, end))

const findMessages = (
  channel: Channel,
  meter: Meter,
  isWanted: (message: number, read: Log, isRepeated: boolean) => boolean,
): readonly MessageInRead[] => {
  const found = new Map<number, Log>()
  const seenIn = new Int32Array(channel.messages.length).fill(NONE)
  channel.reads.forEach((read, place) => {
    for (const message of read.messages) {
      meter.step()
      if (isWanted(message, read, seenIn[message] === place) && !found.has(message))
        found.set(message, read)
      seenIn[message] = place
    }
  })
  return [...found].map(([message, read]) => ({ message, read }))
}

/**
 * The logs to check for order. If one read of a node is a prefix of another, only the longer is needed. Phantoms and
 * duplicates are removed.
 */
export const findLongestLogs = (channel: Channel, meter: Meter): readonly Log[] => {
  const current = new Map<string, Log>()
  const all: Log[] = []
  const seenIn = new Int32Array(channel.messages.length).fill(NONE)
  channel.reads.forEach((read, place) => {
    const log = { ...read, messages: removeRepetitions(channel, read, seenIn, place) }
    const before = current.get(read.site)
    if (before === undefined || isPrefix(before.messages, log.messages)) current.set(read.site, log)
    else if (!isPrefix(log.messages, before.messages)) {
      all.push(before)
      current.set(read.site, log)
      meter.hold(log.messages.byteLength)
    }
    meter.poll()
  })
  return [...all, ...current.values()]
}

const removeRepetitions = (
  channel: Channel,
  { messages, end }: Log,
  seenIn: Int32Array,
  place: number,
): Int32Array => {
  const kept = new Int32Array(messages.length)
  let length = 0
  for (const message of messages) {
    if (seenIn[message] === place || !channel.isSentBy(message, end)) continue
    seenIn[message] = place
    kept[length++] = message
  }
  return kept.subarray(0, length)
}

const isPrefix = (short: Int32Array, long: Int32Array): boolean => {
  if (short.length > long.length) return false
  for (let place = 0; place < short.length; place++) if (short[place] !== long[place]) return false
  return true
}

export interface Staleness {
  /** Reads that lacked a message acknowledged before they began, and the number of messages that they lacked. */
  readonly reads: number
  readonly messages: number
  /** By acknowledged message: the time from its acknowledgement to the last read that lacked it; 0 if none did. */
  readonly stableMs: readonly number[]
}

/** Counts stale reads, and measures stable latencies as Jepsen's set-full does. */
export const measureStaleness = (channel: Channel, meter: Meter): Staleness => {
  const { acks, reads, history } = channel
  const { time } = history.columns
  const acked = [...acks.keys()].filter((one) => acks[one] !== NONE)
  acked.sort((a, b) => acks[a]! - acks[b]!)
  const seenIn = new Int32Array(acks.length).fill(NONE)
  const lacking = new Float64Array(acks.length)
  let staleReads = 0
  let stale = 0
  reads.forEach(({ messages, start }, place) => {
    for (const message of messages) seenIn[message] = place
    const before = stale
    for (const message of acked) {
      meter.step()
      if (acks[message]! > start) break
      if (seenIn[message] === place) continue
      stale++
      const ms = (time[start]! - time[acks[message]!]!) / 1e6
      if (ms > lacking[message]!) lacking[message] = ms
    }
    if (stale > before) staleReads++
  })
  return { reads: staleReads, messages: stale, stableMs: acked.map((one) => lacking[one]!) }
}
