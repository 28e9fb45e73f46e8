/**
 * Checks validity and agreement: the final reads of each node must contain every acknowledged message, and every
 * message in a final read of another node.
 */
import { NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { explainMissingFinalReads, type UnknownReason } from '../../shared/define-checker.ts'
import { abbreviateList } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { findFinalReads, listNodes, type ReplicaReads } from '../../shared/quiescence.ts'
import type { BroadcastChannel, DeliveryLog } from './channel.ts'

export interface Quiescence {
  /** The position after which the history is quiescent. */
  readonly rest: number
  readonly graceMs: number
}

/** A message that is absent from the final read of some node. */
export interface MissingMessage {
  readonly message: number
  /** The final read of a node that has not delivered the message. */
  readonly lacking: DeliveryLog
  /** A final read of another node that has delivered the message, if any. */
  readonly holding: DeliveryLog | undefined
}

export const checkAgreement = (
  channel: BroadcastChannel,
  quiescence: Quiescence,
  meter: ResourceMeter,
): {
  /** Acknowledged messages that are missing from the final reads of every node. */
  readonly lost: readonly MissingMessage[]
  /** Messages that are in the final reads of some nodes, but not of all. */
  readonly differing: readonly MissingMessage[]
  readonly reasons: readonly (UnknownReason | undefined)[]
} => {
  const { history, reads, messages } = channel
  const isFinal = (start: number): boolean => start > quiescence.rest
  const replicas = [...findFinalReads(history, reads, ({ start }) => isFinal(start)).values()].flat()
  const finalReads = new FinalReadIndex(channel, replicas, isFinal, meter)
  const lost: MissingMessage[] = []
  const differing: MissingMessage[] = []
  const unresolved: number[] = []
  for (let message = 0; message < messages.length; message++) {
    meter.step()
    const holding = finalReads.findReadWith(message)
    const isDue = holding !== undefined || channel.acks[message] !== NONE
    if (!isDue || channel.starts[message] === NONE) continue
    const lacking = finalReads.findReadWithout(message)
    if (lacking === undefined) continue
    if (isOverdue(channel, message, holding, lacking, quiescence))
      (holding === undefined ? lost : differing).push({ message, lacking, holding })
    else unresolved.push(message)
  }
  const names = unresolved.map((message) => show(messages[message]!))
  const unread = listUnreadNodes(channel, replicas)
  return {
    lost,
    differing,
    reasons: [
      explainMissingFinalReads(unread),
      ...(names.length === 0 ? [] : [`shown too late to be judged: ${abbreviateList(names)}`]),
    ],
  }
}

/**
 * Whether the read `lacking` began at least `graceMs` after the message was acknowledged or was read on another node.
 */
const isOverdue = (
  { acks, history }: BroadcastChannel,
  message: number,
  holding: DeliveryLog | undefined,
  lacking: DeliveryLog,
  { graceMs }: Quiescence,
): boolean => {
  const { time } = history.columns
  const isDueAt = (position: number): boolean =>
    position < lacking.start && time[lacking.start]! >= time[position]! + graceMs * 1e6
  const ack = acks[message]!
  return (ack !== NONE && isDueAt(ack)) || (holding !== undefined && isDueAt(holding.end))
}

/** Indexes which nodes have which messages in their final reads. */
class FinalReadIndex {
  /**
   * Indexed by message: how many nodes have delivered it (`count`), and the first final read that returned it
   * (`earliest`).
   */
  private readonly count: Int32Array
  private readonly earliest: (DeliveryLog | undefined)[]
  private readonly last: readonly {
    readonly has: ReadonlySet<number>
    readonly read: DeliveryLog
  }[]

  constructor(
    channel: BroadcastChannel,
    replicas: readonly ReplicaReads[],
    isFinal: (start: number) => boolean,
    meter: ResourceMeter,
  ) {
    const { reads, messages } = channel
    this.count = new Int32Array(messages.length)
    this.earliest = new Array<DeliveryLog | undefined>(messages.length).fill(undefined)
    this.last = replicas.map(({ last }) => {
      const has = new Set(last.flatMap((at) => [...reads[at]!.messages]))
      meter.hold(has.size * 40)
      for (const message of has) this.count[message]!++
      return { has, read: reads[last.at(-1)!]! }
    })
    const byReplica = new Map(replicas.map(({ name }, nth) => [name, this.last[nth]!.has]))
    for (const read of reads) {
      if (!isFinal(read.start)) continue
      for (const message of read.messages) {
        meter.step()
        if (this.earliest[message] === undefined && byReplica.get(read.site)!.has(message))
          this.earliest[message] = read
      }
    }
  }

  findReadWith(message: number): DeliveryLog | undefined {
    return this.earliest[message]
  }

  findReadWithout(message: number): DeliveryLog | undefined {
    if (this.count[message] === this.last.length) return undefined
    return this.last
      .filter(({ has }) => !has.has(message))
      .map(({ read }) => read)
      .reduce((a, b) => (b.start > a.start ? b : a))
  }
}

const listUnreadNodes = ({ history, sent }: BroadcastChannel, replicas: readonly ReplicaReads[]): readonly string[] => {
  if (sent === 0) return []
  const nodes = listNodes(history)
  if (nodes.length === 0) return replicas.length === 0 ? ['any process'] : []
  return nodes.filter((node) => !replicas.some(({ name }) => name === node))
}
