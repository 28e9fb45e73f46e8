/** The items that nodes broadcast: client messages, and control messages between order layers. */
import type { Json } from '../../../harness/index.ts'

export interface BroadcastItem {
  /** The incarnation of its sender: a node that loses its disk begins a new one. */
  readonly incarnation: string
  /** The item's sequence number within its incarnation and channel, starting at 1. */
  readonly number: number
  /** Metadata of the order layer, such as a vector clock. */
  readonly stamp: Json
  /** A client's message, or null for a control message. */
  readonly message: Json
}

/** An item with its channel. */
export interface Packet {
  readonly channel: string
  readonly item: BroadcastItem
}

/** Returns an ID that is unique within the item's channel. */
export const getItemId = ({ incarnation, number }: Pick<BroadcastItem, 'incarnation' | 'number'>): string =>
  `${incarnation}/${number}`

/** Returns the name of the node that an incarnation belongs to: `n1` for `n1.5f3a`. */
export const getIncarnationNode = (incarnation: string): string => incarnation.slice(0, incarnation.lastIndexOf('.'))
