/** Network partitions. */

/**
 * The senders whose packets each receiver drops (receiver → senders): Jepsen's grudge. An asymmetric grudge is a
 * one-way partition. Either end may be `clients`; nodes not listed there stay connected to clients.
 */
export type Grudge = Readonly<Record<string, readonly string[]>>

/** The result of one probe packet over a directed link. */
export interface LinkProbe {
  readonly from: string
  readonly to: string
  readonly outcome: 'delivered' | 'dropped'
}

export interface Network {
  /** Installs a grudge and replaces the previous one, in one transaction per node, for IPv4 and IPv6. */
  setGrudge(grudge: Grudge): Promise<void>
  /** Removes schism's rules, and no others, from every node. Idempotent. */
  clear(): Promise<void>
  /** The number of packets that the current grudge has dropped, not counting probes. */
  countDropped(): Promise<number>
  /**
   * Sends a packet over every directed link, including those of clients, and reads the counters of the receiving
   * kernels.
   */
  probe(): Promise<readonly LinkProbe[]>
}
