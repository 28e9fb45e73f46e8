/** The messages of Multi-Paxos. A slot is a position in the log; each slot is decided by its own instance of Paxos. */

import type { Snapshot } from '../shared/logged-machine.ts'
import type { Request } from '../shared/store.ts'

/**
 * The number of a proposal. It includes the proposer's name, so no two proposers use the same one (Lamport, "Paxos Made
 * Simple", section 2.5: "different proposers choose their numbers from disjoint sets").
 */
export interface Ballot {
  readonly round: number
  readonly node: string
}

/** Lower than every ballot in use. */
export const NO_BALLOT: Ballot = { round: 0, node: '' }

export const compareBallots = (one: Ballot, other: Ballot): number => {
  if (one.round !== other.round) return one.round - other.round
  if (one.node === other.node) return 0
  return one.node < other.node ? -1 : 1
}

/** Null is a no-op that fills a gap in the log. */
export type Value = Request | null

export type Accepted = readonly [slot: number, ballot: Ballot, value: Value]

/** Phase 1a, for every slot from `first` on. */
export interface Prepare {
  readonly ballot: Ballot
  readonly first: number
}

/** Phase 1b: the acceptor's last proposals from `first` on, and the snapshot that replaces earlier slots. */
export interface PrepareReply {
  readonly ballot: Ballot
  readonly accepted: readonly Accepted[]
  readonly snapshot?: Snapshot
}

export interface Heartbeat {
  readonly ballot: Ballot
  /** All slots up to this one are chosen. */
  readonly chosen: number
}

/** Phase 2a. */
export interface Accept extends Heartbeat {
  readonly proposals: readonly (readonly [slot: number, value: Value])[]
}

/** Phase 2b. */
export interface AcceptReply {
  readonly ballot: Ballot
  readonly slots: readonly number[]
}

/** Chosen values from the slot `first` on. */
export interface Chosen {
  readonly first: number
  readonly values: readonly Value[]
}
