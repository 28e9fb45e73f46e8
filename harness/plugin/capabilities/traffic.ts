/** Traffic shaping on network links: loss, delay, duplication, reordering, corruption, rate limits and resets. */

/** The name that stands for all clients when it is used as one end of a link. */
export const CLIENTS = 'clients'

/** A directed link. Each end is a node's name or `clients`, and at least one is a node. */
export type Link = {
  readonly from: string
  readonly to: string
}

/** How the packets of a link are treated. Percentages are of packets; times are in ms. */
export type Shaping =
  /** `burst`: number of consecutive packets lost each time; absent: each packet is lost independently. */
  | { readonly kind: 'loss'; readonly percent: number; readonly burst?: number }
  /** `jitterMs`: half the width (uniform) or the standard deviation. Delayed packets can be overtaken. */
  | {
      readonly kind: 'delay'
      readonly ms: number
      readonly jitterMs: number
      readonly distribution: 'uniform' | 'normal' | 'pareto'
    }
  | { readonly kind: 'duplicate'; readonly percent: number }
  /** This share of packets waits `gapMs`, so that later packets overtake them. */
  | { readonly kind: 'reorder'; readonly percent: number; readonly gapMs: number }
  /** Flips one bit after the IP header. TCP and UDP detect it by their checksums. */
  | { readonly kind: 'corrupt'; readonly percent: number }
  | { readonly kind: 'rate'; readonly kbitS: number }
  /** Holds all packets until released, then delivers them in order. */
  | { readonly kind: 'hold' }

/** Packet counts of a shaping on one link since it was installed. */
export interface ShapingCount {
  readonly link: Link
  /** Packets that reached the shaping, and packets that it affected. */
  readonly packets: number
  readonly touched: number
}

export interface EchoReply {
  /** The request's number, starting at 0. */
  readonly sequence: number
  /** Round-trip time, ms. */
  readonly ms: number
  /** Arrival time, ms after the first request was sent. */
  readonly atMs: number
}

/** Echo replies over a link and its reverse direction. */
export interface Echo {
  readonly link: Link
  readonly sent: number
  /** In order of arrival. A lost reply is absent, a duplicated one appears twice. */
  readonly replies: readonly EchoReply[]
}

export interface EchoOptions {
  /** Requests per link; at most 10 000. */
  readonly count: number
  /** ms between two requests on one link; default 2. */
  readonly gapMs?: number
  /** How long to wait for the last reply, ms; default 500. Ends earlier once all have arrived. */
  readonly waitMs?: number
  /** Payload bytes per request; default 56. */
  readonly bytes?: number
}

/**
 * Shapings of different kinds combine, on the same link too, and with partitions. They apply to IPv4 and IPv6.
 * @throws EnvironmentError if neither end of a link is a node of the cluster
 */
export interface Traffic {
  /** Shapes exactly these links and replaces any earlier shaping of the same kind. */
  shape(links: readonly Link[], shaping: Shaping): Promise<void>
  /** Removes one kind of shaping everywhere. Held packets are delivered. Idempotent. */
  clear(kind: Shaping['kind']): Promise<void>
  /** Packet counts of one kind of shaping; empty if it is not active. */
  counts(kind: 'loss' | 'duplicate' | 'hold'): Promise<readonly ShapingCount[]>
  /**
   * How many packets of the system and its clients an active kind of shaping has affected, without echo requests. In
   * containers, each packet on a shaped link counts. Undefined if the backend cannot tell.
   */
  countAffected(kind: Shaping['kind']): Promise<number | undefined>
  /** Sends echo requests over all these links at the same time; the kernels reply. */
  echo(links: readonly Link[], options: EchoOptions): Promise<readonly Echo[]>
  /** Packets that each node has dropped because of a wrong checksum since its start. */
  badChecksums(): Promise<Readonly<Record<string, number>>>
  /** Open TCP connections over these links, as text. Each appears once, even if both directions are given. */
  connections(links: readonly Link[]): Promise<readonly string[]>
  /** Closes these connections with a TCP reset to both ends. @returns the closed connections */
  reset(links: readonly Link[]): Promise<readonly string[]>
}
