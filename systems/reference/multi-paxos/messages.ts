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

/** The value of a log slot: a client's request, or null for a no-op that fills a gap. */
export type SlotValue = Request | null

export type AcceptedProposal = readonly [slot: number, ballot: Ballot, value: SlotValue]

/** Phase 1a: a candidate asks for a promise that covers every slot from `first` on. */
export interface PrepareRequest {
  readonly ballot: Ballot
  readonly first: number
}

/** Phase 1b: the acceptor's last proposals from `first` on, and the snapshot that replaces earlier slots. */
export interface PrepareReply {
  readonly ballot: Ballot
  readonly accepted: readonly AcceptedProposal[]
  readonly snapshot?: Snapshot
}

export interface Heartbeat {
  readonly ballot: Ballot
  /** The leader's commit index: all slots up to this one are chosen. */
  readonly chosen: number
}

/** Phase 2a: the leader asks the acceptors to accept a value in each of these slots. */
export interface AcceptRequest extends Heartbeat {
  readonly proposals: readonly (readonly [slot: number, value: SlotValue])[]
}

/** Phase 2b: an acceptor reports the slots in which it has accepted the leader's proposals. */
export interface AcceptReply {
  readonly ballot: Ballot
  readonly slots: readonly number[]
}

/** Consecutive chosen values, starting at slot `first`, for a learner that is catching up. */
export interface ChosenValues {
  readonly first: number
  readonly values: readonly SlotValue[]
}
