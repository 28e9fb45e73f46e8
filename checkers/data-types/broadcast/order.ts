/**
 * Checks FIFO, causal and total order. A violation is a pair of messages that a node delivered in the wrong order. For
 * FIFO and causal order, delivering only the later message is a violation too.
 */
import { NONE } from '../../core/history/history.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import type { BroadcastChannel, DeliveryLog } from './channel.ts'

/**
 * An ordering violation: `read` contains the message `later`, but the message `earlier` is missing or comes after it.
 */
export interface OrderViolation {
  readonly earlier: number
  readonly later: number
  readonly read: DeliveryLog
  /** For a violation of total order: a second read, which has the two messages in the opposite order. */
  readonly other?: DeliveryLog
}

const ABSENT = 0x7fffffff

/**
 * Finds messages that were delivered without, or before, an earlier message of the same sender; at most one violation
 * per message and log.
 *
 * Sweeps each sender's broadcasts in invocation order. Among the broadcasts acknowledged so far, it tracks the one that
 * comes last in the log, where a missing message counts as last. The current message must come after it. For example,
 * if a was acknowledged before b was invoked, the logs [b, a] and [b] violate FIFO order, and [a] does not.
 *
 * O(messages) per log, after sorting.
 */
export const findFifoViolations = (
  channel: BroadcastChannel,
  logs: readonly DeliveryLog[],
  meter: ResourceMeter,
): readonly OrderViolation[] => {
  const { starts, acks, senders, messages } = channel
  const bySender = new Map<string, { byAck: number[]; byStart: number[] }>()
  for (let message = 0; message < messages.length; message++) {
    if (starts[message] === NONE) continue
    const sent = bySender.get(senders[message]!) ?? { byAck: [], byStart: [] }
    bySender.set(senders[message]!, sent)
    sent.byStart.push(message)
    if (acks[message] !== NONE) sent.byAck.push(message)
  }
  for (const { byAck, byStart } of bySender.values()) {
    byAck.sort((a, b) => acks[a]! - acks[b]!)
    byStart.sort((a, b) => starts[a]! - starts[b]!)
  }
  return searchLogs(channel, logs, meter, (indexInLog, read) => {
    const found: OrderViolation[] = []
    for (const { byAck, byStart } of bySender.values()) {
      let next = 0
      // Among the messages acknowledged so far, `last` is the one that comes last in the log. A missing message counts
      // as last.
      let last: number | undefined
      for (const later of byStart) {
        meter.step()
        for (; next < byAck.length && acks[byAck[next]!]! < starts[later]!; next++)
          if (last === undefined || indexInLog[byAck[next]!]! > indexInLog[last]!) last = byAck[next]!
        if (indexInLog[later] === ABSENT || last === undefined) continue
        if (indexInLog[last]! > indexInLog[later]!) found.push({ earlier: last, later, read })
      }
    }
    return found
  })
}

/**
 * Finds violations of causal order: a node delivered a message before, or without, one of its causes. The causes of a
 * message are the messages that its sender had already delivered. Reports at most one violation per message and log.
 */
export const findCausalViolations = (
  channel: BroadcastChannel,
  logs: readonly DeliveryLog[],
  meter: ResourceMeter,
): readonly OrderViolation[] =>
  searchLogs(channel, logs, meter, (indexInLog, read) => {
    const found: OrderViolation[] = []
    for (const later of read.messages) {
      const earlier = channel.after[later]!.find((one) => {
        meter.step()
        return channel.starts[one] !== NONE && indexInLog[one]! > indexInLog[later]!
      })
      if (earlier !== undefined) found.push({ earlier, later, read })
    }
    return found
  })

/** Finds messages that two logs have in opposite orders; at most one violation per pair of logs. */
export const findTotalOrderViolations = (
  channel: BroadcastChannel,
  logs: readonly DeliveryLog[],
  meter: ResourceMeter,
): readonly OrderViolation[] =>
  searchLogs(channel, logs, meter, (indexInLog, read, before) =>
    before.flatMap((other) => {
      // Walk the other log: the indexes of its messages in this log must increase.
      let earlier: number | undefined
      for (const later of other.messages) {
        meter.step()
        if (indexInLog[later] === ABSENT) continue
        if (earlier !== undefined && indexInLog[earlier]! > indexInLog[later]!) return [{ earlier, later, read, other }]
        earlier = later
      }
      return []
    }),
  )

/**
 * Calls `findInLog` for each log and collects the violations. `findInLog` gets the index of each message in the log,
 * the log itself, and all preceding logs.
 */
const searchLogs = (
  channel: BroadcastChannel,
  logs: readonly DeliveryLog[],
  meter: ResourceMeter,
  findInLog: (indexInLog: Int32Array, read: DeliveryLog, before: readonly DeliveryLog[]) => readonly OrderViolation[],
): readonly OrderViolation[] => {
  const indexInLog = new Int32Array(channel.messages.length)
  return logs.flatMap((read, at) => {
    indexInLog.fill(ABSENT)
    for (const [index, message] of read.messages.entries()) indexInLog[message] = index
    meter.poll()
    return findInLog(indexInLog, read, logs.slice(0, at))
  })
}
