/**
 * Faults at one chosen request between two nodes. Only `--backend virtual-time` has them, because its supervisor
 * carries every packet.
 */

import type { Lookups } from './lookups.ts'
import type { Link } from './traffic.ts'

/** A request that has been sent over TCP. Its ends are names of nodes or helpers, or `clients`. */
export type SentRequest = {
  readonly from: string
  readonly to: string
  /**
   * Its words without numbers and IDs, such as `UPDATE orders SET state paid WHERE`. A short request is joined with the
   * one before it on its connection: `COMMIT after INSERT INTO orders`. An encrypted one is described by its size:
   * `about 96 bytes`.
   */
  readonly words: string
  /** What its author would call it, such as `POST /charges` or `INSERT INTO orders`. Default: its words. */
  readonly name?: string
  /** Set for plain HTTP/1, for a plain statement to PostgreSQL, and for HTTPS to an outside host of the test. */
  readonly protocol?: 'http' | 'postgres' | 'https'
}

/**
 * A fault cannot write an encrypted answer. So it puts these bytes before a request of HTTPS, and the outside host then
 * refuses that request with the status. They look like a record of TLS, but no real one is so short.
 */
export const REFUSAL_MARKS: Readonly<Record<429 | 503, string>> = {
  429: '\x17\x03\x03\x00\x03429',
  503: '\x17\x03\x03\x00\x03503',
}

/** What happens in place of a packet. */
export interface PacketChange {
  /** What its receiver gets, and what its sender gets back. Default: nothing. */
  readonly forward?: Buffer
  readonly reply?: Buffer
  /** `close`: both ends then see the connection close. `silence`: it ends, and only the packet's sender notices. */
  readonly ending?: 'close' | 'silence'
}

export interface RequestTrap {
  /**
   * Only requests from one of the first nodes to one of the second count, and only if their words begin with `prefix`.
   */
  readonly from: readonly string[]
  readonly to: readonly string[]
  readonly prefix: string
  /** The next request that counts has number 1. */
  readonly nth: number
  readonly part: 'request' | 'answer'
  /**
   * `lose` also resets the connection. `hold` keeps that part back until `release`, and with it all that follows on its
   * connection. A function gets the first packet of that part; if it throws, so does `trap`.
   */
  readonly action: 'pass' | 'lose' | 'hold' | ((packet: Buffer, request: SentRequest) => PacketChange)
}

/**
 * Where a message can be divided, in the order of the supervisor. The `head` is that of HTTP/1, or else a binary
 * header or the first line. `middle` is that of the body, if there is one. `letter` is within a letter of UTF-8.
 */
export const MESSAGE_PLACES = ['first-byte', 'head', 'middle', 'letter', 'last-byte'] as const

/**
 * How messages arrive: divided at one place or `everywhere`, or `joined` with those that follow soon. With `in-turn`,
 * each kind of message gets all the others, one after another.
 */
export const SLICINGS = [...MESSAGE_PLACES, 'joined', 'everywhere', 'in-turn'] as const
export type Slicing = (typeof SLICINGS)[number]

/** How a sender leaves within its request. The pause lies between its last byte and the end of the connection. */
export interface Departure {
  readonly place: (typeof MESSAGE_PLACES)[number]
  readonly by: 'close' | 'reset'
  readonly pauseMs: number
}

/** The bytes of a message that have arrived, those that were sent, and those of its head if it is HTTP/1. */
export type CutMessage = { readonly kept: number; readonly size: number; readonly head?: number }

export interface Requests {
  readonly lookups: Lookups
  /**
   * Waits for a request or its answer, and acts on it. No node runs between that moment and the end of this call.
   * @param owner a name for `release`
   * @returns undefined if nothing has come within `waitMs`
   */
  trap(owner: string, trap: RequestTrap, waitMs: number): Promise<SentRequest | undefined>
  /**
   * Delivers only the start of the request that this owner holds, and ends its connection. The sender gets no answer.
   * @returns undefined if the connection has ended before
   */
  cut(owner: string, departure: Departure): Promise<CutMessage | undefined>
  /**
   * Changes how the bytes arrive on exactly these links. All of them arrive, in their order.
   * @param afterwards stays after `stopSlicing`. Each of its slices follows as soon as the receiver has read the last
   */
  slice(links: readonly Link[], slicing: Slicing, afterwards?: Slicing): Promise<void>
  stopSlicing(): Promise<void>
  /** The links on which the last `slice` has changed a message. */
  listSliced(): Promise<readonly Link[]>
  /** Whether a node still keeps a connection open that has ended in `silence`. */
  waitsInSilence(node: string): Promise<boolean>
  /** Delivers what this owner holds. Idempotent. */
  release(owner: string): Promise<void>
}
