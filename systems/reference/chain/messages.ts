/** Messages between the master and the servers of a chain. */
import type { Request } from '../shared/store.ts'

/** The chain from head to tail. Epochs increase, and no two configurations share one. */
export interface Configuration {
  readonly epoch: number
  /** The servers that have every acknowledged update. */
  readonly chain: readonly string[]
  /** A server after the tail that is still receiving the state, and is not yet a member of the chain. */
  readonly joiner: string | null
}

/** A server pings the master about this often, ms. */
export const PING_MS = 25

export interface Ping {
  /** The epoch in which the server received its state; 0 when it has none. */
  readonly since: number
  /** `run` identifies the server process and `question` numbers its pings, so that it can match replies to them. */
  readonly run: number
  readonly question: number
}

/**
 * The master's reply to a ping. While a new configuration is being written, the reply omits `run` and `question`, so
 * that it confirms no reads.
 */
export interface CurrentConfiguration extends Pick<Ping, 'run' | 'question'> {
  readonly configuration: Configuration
}

export interface UpdatesMessage {
  readonly epoch: number
  /** The index of the update that precedes `updates` in the log. */
  readonly prevIndex: number
  readonly updates: readonly (Request | null)[]
}

export interface StateTransfer {
  readonly epoch: number
  readonly index: number
  readonly state: unknown
}

/** Lists the servers that an update passes through: the chain from head to tail, then the joining server, if any. */
export const listUpdatePath = ({ chain, joiner }: Configuration): readonly string[] =>
  joiner === null ? chain : [...chain, joiner]
