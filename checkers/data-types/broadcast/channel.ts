/** The broadcasts and reads of each channel, with messages numbered in the order of their first appearance. */
import { FAIL, type History, INVOKE, type Key, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { isRecord } from '../../core/js-values.ts'
import { internKey } from '../../core/maps.ts'
import { type Primitive, primitive, show, UnsupportedOperationError } from '../../core/model.ts'
import { readList, unexpectedOperationError } from '../../shared/define-checker.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { type CompletedRead, findNodeName } from '../../shared/quiescence.ts'

/** A successful read of one node: the messages that the node had delivered, in order. */
export interface DeliveryLog extends CompletedRead {
  /** The name of the node that was read, or of the reading process if the history names no nodes. */
  readonly site: string
  /** The delivered messages in order, as indexes into `BroadcastChannel.messages`. */
  readonly messages: Int32Array
}

export class BroadcastChannel {
  readonly reads: DeliveryLog[] = []
  sent = 0
  acknowledged = 0
  /**
   * These three arrays are indexed by message number. They hold the message's value, and the positions at which its
   * broadcast was invoked and acknowledged. A position is NONE if there is no such event or the broadcast failed.
   */
  readonly messages: Primitive[] = []
  readonly starts: number[] = []
  readonly acks: number[] = []
  /**
   * Indexed by message number: the sending node, and the messages that the sender had delivered before it sent this
   * one.
   */
  readonly senders: string[] = []
  readonly after: (readonly number[])[] = []
  private readonly numbers = new Map<Primitive, number>()

  constructor(
    readonly history: History,
    /** The key that names the channel; undefined if the operations have no key. */
    readonly key: Key | undefined,
  ) {}

  /** Returns the number of a message, and assigns the next free number to a new message. */
  number(message: unknown): number {
    const name = primitive(message)
    const number = internKey(this.numbers, name)
    if (number < this.messages.length) return number
    this.messages.push(name)
    this.starts.push(NONE)
    this.acks.push(NONE)
    this.senders.push('')
    this.after.push([])
    return number
  }

  /** Whether a broadcast of the message was invoked before this position and did not fail. */
  isSentBy(message: number, position: number): boolean {
    const start = this.starts[message]!
    return start !== NONE && start < position
  }
}

const MESSAGE_BYTES = 200

export const readChannels = (history: History, meter: ResourceMeter): readonly BroadcastChannel[] => {
  const { type, process, f, key, partner } = history.columns
  const channels = new Map<number, BroadcastChannel>()
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const at = key[position]!
    const channel = channels.get(at) ?? new BroadcastChannel(history, history.keys[at])
    channels.set(at, channel)
    const name = history.fs[f[position]!]
    if (name !== 'broadcast' && name !== 'read') throw unexpectedOperationError(history, position, 'broadcast or read')
    const before = channel.messages.length
    if (name === 'broadcast' && type[position] === INVOKE) addBroadcast(channel, position)
    if (name === 'read' && type[position] === OK) addRead(channel, partner[position]!, position)
    if (channel.messages.length > before) meter.hold((channel.messages.length - before) * MESSAGE_BYTES)
  }
  return [...channels.values()]
}

const addBroadcast = (channel: BroadcastChannel, start: number): void => {
  const { history } = channel
  const { value, partner, type, index } = history.columns
  const end = partner[start]!
  channel.sent++
  if (end !== NONE && type[end] === FAIL) return
  const message = channel.number(readMessage(value.at(start)))
  if (channel.starts[message] !== NONE)
    throw new UnsupportedOperationError(
      `operation ${index[start]}: ${show(channel.messages[message]!)} is the message of operation ` +
        `${index[channel.starts[message]!]} as well`,
    )
  channel.starts[message] = start
  channel.senders[message] = nameReplica(history, start)
  if (end === NONE || type[end] !== OK) return
  channel.acks[message] = end
  channel.acknowledged++
  channel.after[message] = readCauses(value.at(end)).map((one) => channel.number(one))
}

const addRead = (channel: BroadcastChannel, start: number, end: number): void => {
  const { history } = channel
  const messages = Int32Array.from(readList(history, end), (one) => channel.number(one))
  const at = history.columns.key[start]!
  channel.reads.push({
    start,
    end,
    messages,
    key: at === NONE ? history.keys.length : at,
    site: nameReplica(history, start),
  })
}

/** Returns the name of the node that ran an operation, or of its process if the history names no nodes. */
const nameReplica = (history: History, start: number): string =>
  findNodeName(history, start) ?? `process ${history.columns.process[start]}`

const readMessage = (value: unknown): unknown => (isRecord(value) ? value.message : value)

const readCauses = (value: unknown): readonly unknown[] =>
  isRecord(value) && Array.isArray(value.after) ? value.after : []
