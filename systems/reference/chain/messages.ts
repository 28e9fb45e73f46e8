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

/** The master's answer; without `run` and `question` when the configuration is about to change. */
export interface CurrentConfiguration extends Pick<Ping, 'run' | 'question'> {
  readonly configuration: Configuration
}

export interface Updates {
  readonly epoch: number
  /** Index of the update before the first of these. */
  readonly prevIndex: number
  readonly updates: readonly (Request | null)[]
}

export interface State {
  readonly epoch: number
  readonly index: number
  readonly state: unknown
}

/** All servers that updates pass through, in order. */
export const pathOf = ({ chain, joiner }: Configuration): readonly string[] =>
  joiner === null ? chain : [...chain, joiner]
