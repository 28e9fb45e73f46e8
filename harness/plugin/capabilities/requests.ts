/**
 * Faults at one chosen request between two nodes. Only `--backend virtual-time` has them, because its supervisor
 * carries every packet.
 */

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

export interface Requests {
  /**
   * Waits for a request or its answer, and acts on it. No node runs between that moment and the end of this call.
   * @param owner a name for `release`
   * @returns undefined if nothing has come within `waitMs`
   */
  trap(owner: string, trap: RequestTrap, waitMs: number): Promise<SentRequest | undefined>
  /** Whether a node still keeps a connection open that has ended in `silence`. */
  waitsInSilence(node: string): Promise<boolean>
  /** Delivers what this owner holds. Idempotent. */
  release(owner: string): Promise<void>
}
