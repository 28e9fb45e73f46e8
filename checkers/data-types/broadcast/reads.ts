/** Checks individual reads for duplicates, phantoms and staleness. */
import { NONE } from '../../core/history/history.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import type { BroadcastChannel, DeliveryLog } from './channel.ts'

export interface MessageInRead {
  readonly message: number
  readonly read: DeliveryLog
}

/** Finds messages that occur more than once in a read. Returns each message with the first read that repeats it. */
export const findDuplicates = (channel: BroadcastChannel, meter: ResourceMeter): readonly MessageInRead[] =>
  findMessages(channel, meter, (message, { end }, isRepeated) => isRepeated && channel.isSentBy(message, end))

/**
 * Finds messages that were read before they were broadcast. Returns each message with the first read that contains it.
 */
export const findPhantoms = (channel: BroadcastChannel, meter: ResourceMeter): readonly MessageInRead[] =>
  findMessages(channel, meter, (message, { end }) => !channel.isSentBy(message, end))

const findMessages = (
  channel: BroadcastChannel,
  meter: ResourceMeter,
  isWanted: (message: number, read: DeliveryLog, isRepeated: boolean) => boolean,
): readonly MessageInRead[] => {
  const found = new Map<number, DeliveryLog>()
  const seenIn = new Int32Array(channel.messages.length).fill(NONE)
  channel.reads.forEach((read, nth) => {
    for (const message of read.messages) {
      meter.step()
      if (isWanted(message, read, seenIn[message] === nth) && !found.has(message)) found.set(message, read)
      seenIn[message] = nth
    }
  })
  return [...found].map(([message, read]) => ({ message, read }))
}

/**
 * Selects the reads whose order must be checked, with phantoms and duplicates removed. A read is skipped if it is a
 * prefix of a longer read of the same node.
 */
export const findLongestLogs = (channel: BroadcastChannel, meter: ResourceMeter): readonly DeliveryLog[] => {
  const current = new Map<string, DeliveryLog>()
  const all: DeliveryLog[] = []
  const seenIn = new Int32Array(channel.messages.length).fill(NONE)
  channel.reads.forEach((read, nth) => {
    const log = { ...read, messages: removeDuplicatesAndPhantoms(channel, read, seenIn, nth) }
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

const removeDuplicatesAndPhantoms = (
  channel: BroadcastChannel,
  { messages, end }: DeliveryLog,
  seenIn: Int32Array,
  nth: number,
): Int32Array => {
  const kept = new Int32Array(messages.length)
  let length = 0
  for (const message of messages) {
    if (seenIn[message] === nth || !channel.isSentBy(message, end)) continue
    seenIn[message] = nth
    kept[length++] = message
  }
  return kept.subarray(0, length)
}

const isPrefix = (short: Int32Array, long: Int32Array): boolean => {
  if (short.length > long.length) return false
  for (let nth = 0; nth < short.length; nth++) if (short[nth] !== long[nth]) return false
  return true
}

export interface StalenessStats {
  /**
   * The number of stale reads, and the total number of messages missing from them. A read is stale if it lacks a
   * message that was acknowledged before the read began.
   */
  readonly reads: number
  readonly messages: number
  /**
   * For each acknowledged message, the time from its acknowledgement to the last read without it; 0 if every read had
   * it.
   */
  readonly stableMs: readonly number[]
}

/** Counts stale reads, and measures stable latencies as Jepsen's set-full does. */
export const measureStaleness = (channel: BroadcastChannel, meter: ResourceMeter): StalenessStats => {
  const { acks, reads, history } = channel
  const { time } = history.columns
  const acked = [...acks.keys()].filter((one) => acks[one] !== NONE)
  acked.sort((a, b) => acks[a]! - acks[b]!)
  const seenIn = new Int32Array(acks.length).fill(NONE)
  const lacking = new Float64Array(acks.length)
  let staleReads = 0
  let stale = 0
  reads.forEach(({ messages, start }, nth) => {
    for (const message of messages) seenIn[message] = nth
    const before = stale
    for (const message of acked) {
      meter.step()
      if (acks[message]! > start) break
      if (seenIn[message] === nth) continue
      stale++
      const ms = (time[start]! - time[acks[message]!]!) / 1e6
      if (ms > lacking[message]!) lacking[message] = ms
    }
    if (stale > before) staleReads++
  })
  return { reads: staleReads, messages: stale, stableMs: acked.map((one) => lacking[one]!) }
}
