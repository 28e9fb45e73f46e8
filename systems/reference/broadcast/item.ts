/** The items that nodes broadcast: client messages, and control messages ("words") between order layers. */
import type { Json } from '../../../harness/index.ts'

export interface Item {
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
  readonly item: Item
}

/** An ID that is unique within the item's channel. */
export const nameOf = ({ incarnation, number }: Pick<Item, 'incarnation' | 'number'>): string =>
  `${incarnation}/${number}`

/** The node of an incarnation. */
export const nodeOf = (incarnation: string): string =>
  incarnation.slice(0, incarnation.lastIndexOf('.'))
