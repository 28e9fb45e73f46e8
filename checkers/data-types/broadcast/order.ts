/**
 * Checks FIFO, causal and total order. A violation is a pair of messages that a node delivered in the wrong order. For FIFO
 * and causal order, delivering only the later message is a violation too.
 */
import { NONE } from '../../core/history/history.ts'
import type { Meter } from '../../shared/limits.ts'
import type { Channel, Log } from './channel.ts'

/** `read` shows `later` without `earlier` before it. */
export interface OutOfOrder {
  readonly earlier: number
  readonly later: number
  readonly read: Log
  /** The read that shows them in the other order, for total order. */
  readonly other?: Log
}

const ABSENT = 0x7fffffff

/**
 * Finds messages that were delivered without, or before, an earlier message of the same sender; at most one violation per
 * message and log.
 *
 * Sweeps each sender's broadcasts in invocation order. Among the broadcasts acknowledged so far, it tracks the one that
 * comes last in the log, where a missing message counts as last. The current message must come after it. For example, if a
 * was acknowledged before b was invoked, the logs [b, a] and [b] violate FIFO order, and [a] does not.
 *
 * O(messages) per log, after sorting.
 */
export const findFifoViolations = (
  channel: Channel,
  logs: readonly Log[],
  meter: Meter,
): readonly OutOfOrder[] => {
  const { starts, acks, senders, messages } = channel
  const bySender = new Map<string, { byAck: number[]; byStart: number[] }>()
  for (let message = 0; message < messages.length; message++) {
    if (starts[message] === NONE) continue
    const own = bySender.get(senders[message]!) ?? { byAck: [], byStart: [] }
    bySender.set(senders[message]!, own)
    own.byStart.push(message)
    if (acks[message] !== NONE) own.byAck.push(message)
  }
  for (const { byAck, byStart } of bySender.values()) {
    byAck.sort((a, b) => acks[a]! - acks[b]!)
    byStart.sort((a, b) => starts[a]! - starts[b]!)
  }
  return searchLogs(channel, logs, meter, (places, read) => {
    const found: OutOfOrder[] = []
    for (const { byAck, byStart } of bySender.values()) {
      let next = 0
      // Of the messages acknowledged so far: a missing one, or else the one that is last in the log.
      let last: number | undefined
      for (const later of byStart) {
        meter.step()
        for (; next < byAck.length && acks[byAck[next]!]! < starts[later]!; next++)
          if (last === undefined || places[byAck[next]!]! > places[last]!) last = byAck[next]!
        if (places[later] === ABSENT || last === undefined) continue
        if (places[last]! > places[later]!) found.push({ earlier: last, later, read })
      }
    }
    return found
  })
}

/** Finds messages delivered without, or before, a message that their sender had delivered; one per message and log. */
export const findCausalViolations = (
  channel: Channel,
  logs: readonly Log[],
  meter: Meter,
): readonly OutOfOrder[] =>
  searchLogs(channel, logs, meter, (places, read) => {
    const found: OutOfOrder[] = []
    for (const later of read.messages) {
      const earlier = channel.after[later]!.find((one) => {
        meter.step()
        return channel.starts[one] !== NONE && places[one]! > places[later]!
      })
      if (earlier !== undefined) found.push({ earlier, later, read })
    }
    return found
  })

/** Finds messages that two logs have in opposite orders; at most one violation per pair of logs. */
export const findTotalOrderViolations = (
  channel: Channel,
  logs: readonly Log[],
  meter: Meter,
): readonly OutOfOrder[] =>
  searchLogs(channel, logs, meter, (places, read, before) =>
    before.flatMap((other) => {
      // Walk the other log: the indexes of its messages in this log must increase.
      let earlier: number | undefined
      for (const later of other.messages) {
        meter.step()
        if (places[later] === ABSENT) continue
        if (earlier !== undefined && places[earlier]! > places[later]!)
          return [{ earlier, later, read, other }]
        earlier = later
      }
      return []
    }),
  )

/** Calls `look` for each log, with the index of each message in that log and with the preceding logs. */
const searchLogs = (
  channel: Channel,
  logs: readonly Log[],
  meter: Meter,
  look: (places: Int32Array, read: Log, before: readonly Log[]) => readonly OutOfOrder[],
): readonly OutOfOrder[] => {
  const places = new Int32Array(channel.messages.length)
  return logs.flatMap((read, at) => {
    places.fill(ABSENT)
    for (const [place, message] of read.messages.entries()) places[message] = place
    meter.poll()
    return look(places, read, logs.slice(0, at))
  })
}
