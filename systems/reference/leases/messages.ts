/** Messages between the lock service, the storage and the servers. */
import type { Body } from '../../../harness/index.ts'

/** The lock that the leader holds. */
export const LEADER_LOCK = 'leader'
/** How long a leader's lease lasts without renewal, ms. */
export const LEASE_MS = 300
/** A server pings the lock service about this often, ms. */
export const PING_MS = 25

/**
 * A heartbeat, which renews the leader's lease. `owner` identifies the server process, and changes with every restart.
 */
export interface Ping {
  readonly number: number
  readonly owner: string
}

/** The reply to a ping. It echoes the ping and names the leader, whose term is its fencing token. */
export interface Pong extends Ping {
  readonly leader: { readonly term: number; readonly owner: string; readonly server: string }
  /** Whether the ping has renewed this leader's lease. The service still names a leader whose lease has expired. */
  readonly isRenewed: boolean
}

/** Identifies the client request that a server has forwarded, so that the server can route the reply back. */
export interface ReplyAddress {
  readonly client: string
  readonly id: number
}

export interface AcquireRequest {
  readonly asker: ReplyAddress
  readonly lock: string
  readonly owner: string
  readonly ttlMs: number
}

export interface ReleaseRequest {
  readonly asker: ReplyAddress
  readonly lock: string
  readonly token: number
}

export interface ForwardedReply {
  readonly asker: ReplyAddress
  readonly answer: Body
}

/** A leader's request to the storage: `load`, or `save` with a state. The answer has the same token and number. */
export interface StorageRequest {
  readonly token: number
  readonly number: number
  readonly state: unknown
}
