/**
 * Checks validity and agreement: the final reads of each node must contain every acknowledged message, and every message in
 * a final read of another node.
 */
import { NONE } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { explainMissingFinalReads, type UnknownReason } from '../../shared/define-checker.ts'
import { abbreviateList } from '../../shared/format.ts'
import type { Meter } from '../../shared/limits.ts'
import { findFinalReads, listNodes, type ReplicaReads } from '../../shared/quiescence.ts'
import type { Channel, Log } from './channel.ts'

export interface Quiescence {
  /** The position after which the history is quiescent. */
  readonly rest: number
  readonly graceMs: number
}

export interface Missing {
  readonly message: number
  /** The last read of a node that lacks the message. */
  readonly lacking: Log
  /** A read of another node that shows it, if there is one. */
  readonly holding: Log | undefined
}

export const checkAgreement = (
  channel: Channel,
  settled: Quiescence,
  meter: Meter,
): {
  /** Acknowledged messages that no node shows in the end. */
  readonly lost: readonly Missing[]
  /** Messages that some nodes show and others lack. */
  readonly differing: readonly Missing[]
  readonly reasons: readonly (UnknownReason | undefined)[]
} => {
  const { history, reads, messages } = channel
  const isFinal = (start: number): boolean => start > settled.rest
  const sites = [...findFinalReads(history, reads, ({ start }) => isFinal(start)).values()].flat()
  const holders = new Holders(channel, sites, isFinal, meter)
  const lost: Missing[] = []
  const differing: Missing[] = []
  const unresolved: number[] = []
  for (let message = 0; message < messages.length; message++) {
    meter.step()
    const holding = holders.of(message)
    const isDue = holding !== undefined || channel.acks[message] !== NONE
    if (!isDue || channel.starts[message] === NONE) continue
    const lacking = holders.lacking(message)
    if (lacking === undefined) continue
    if (isLate(channel, message, holding, lacking, settled))
      (holding === undefined ? lost : differing).push({ message, lacking, holding })
    else unresolved.push(message)
  }
  const names = unresolved.map((message) => show(messages[message]!))
  const unread = listUnreadNodes(channel, sites)
  return {
    lost,
    differing,
    reasons: [
      explainMissingFinalReads(unread),
      ...(names.length === 0 ? [] : [`shown too late to be judged: ${abbreviateList(names)}`]),
    ],
  }
}

/** Whether `lacking` began at least `graceMs` after the message was acknowledged or another node returned it. */
const isLate = (
  { acks, history }: Channel,
  message: number,
  holding: Log | undefined,
  lacking: Log,
  { graceMs }: Quiescence,
): boolean => {
  const { time } = history.columns
  const isDueAt = (position: number): boolean =>
    position < lacking.start && time[lacking.start]! >= time[position]! + graceMs * 1e6
  const ack = acks[message]!
  return (ack !== NONE && isDueAt(ack)) || (holding !== undefined && isDueAt(holding.end))
}

/** Indexes which nodes have which messages in their final reads. */
class Holders {
  /** By message: the number of nodes that have it, and the earliest final read of such a node that returned it. */
  private readonly count: Int32Array
  private readonly earliest: (Log | undefined)[]
  private readonly last: readonly { readonly has: ReadonlySet<number>; readonly read: Log }[]

  constructor(
    channel: Channel,
    sites: readonly ReplicaReads[],
    isFinal: (start: number) => boolean,
    meter: Meter,
  ) {
    const { reads, messages } = channel
    this.count = new Int32Array(messages.length)
    this.earliest = new Array<Log | undefined>(messages.length).fill(undefined)
    this.last = sites.map(({ last }) => {
      const has = new Set(last.flatMap((at) => [...reads[at]!.messages]))
      meter.hold(has.size * 40)
      for (const message of has) this.count[message]!++
      return { has, read: reads[last.at(-1)!]! }
    })
    const bySite = new Map(sites.map(({ name }, place) => [name, this.last[place]!.has]))
    for (const read of reads) {
      if (!isFinal(read.start)) continue
      for (const message of read.messages) {
        meter.step()
        if (this.earliest[message] === undefined && bySite.get(read.site)!.has(message))
          this.earliest[message] = read
      }
    }
  }

  of(message: number): Log | undefined {
    return this.earliest[message]
  }

  lacking(message: number): Log | undefined {
    if (this.count[message] === this.last.length) return undefined
    return this.last
      .filter(({ has }) => !has.has(message))
      .map(({ read }) => read)
      .reduce((a, b) => (b.start > a.start ? b : a))
  }
}

const listUnreadNodes = (
  { history, sent }: Channel,
  sites: readonly ReplicaReads[],
): readonly string[] => {
  if (sent === 0) return []
  const nodes = listNodes(history)
  if (nodes.length === 0) return sites.length === 0 ? ['any process'] : []
  return nodes.filter((node) => !sites.some(({ name }) => name === node))
}
