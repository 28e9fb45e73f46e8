/**
 * A proposer collects promises for its ballot from a majority. In each slot it then re-proposes the reported value with
 * the highest ballot, because that value may have been chosen. Client requests go into the slots after those (Lamport,
 * "Paxos Made Simple", section 3; the scouts and commanders of van Renesse and Altinbuken, "Paxos Made Moderately
 * Complex", section 2.3). This class only keeps the state; the node sends the messages.
 *
 * Example: slots up to 10 are executed. The promises report A (ballot 2) and B (ballot 4) in slot 11, and C in slot 13.
 * The proposer proposes B in 11, a no-op in 12 and C in 13. The next request gets slot 14.
 */
import type { Proposal } from './acceptor.ts'
import type { Bug } from './bugs.ts'
import {
  type AcceptRequest,
  type Ballot,
  compareBallots,
  NO_BALLOT,
  type PrepareReply,
  type SlotValue,
} from './messages.ts'

interface OpenProposal {
  readonly value: SlotValue
  readonly acceptedBy: Set<string>
}

export class Proposer {
  role: 'follower' | 'candidate' | 'leader' = 'follower'
  ballot: Ballot = NO_BALLOT
  private promisedBy = new Set<string>()
  /** By slot: the reported proposal with the highest ballot. */
  private reported = new Map<number, Proposal>()
  /** By slot: proposals that are not known to be chosen. */
  private open = new Map<number, OpenProposal>()
  private nextSlot = 1

  constructor(
    private readonly acceptors: number,
    private readonly bug: Bug | 'none',
  ) {}

  /** Begins phase 1. */
  prepare(ballot: Ballot): void {
    this.role = 'candidate'
    this.ballot = ballot
    this.promisedBy = new Set()
    this.reported = new Map()
    this.open = new Map()
  }

  /** Records an acceptor's promise, and returns whether a majority has now promised. */
  receivePromise(by: string, { accepted }: PrepareReply): boolean {
    this.promisedBy.add(by)
    const isIgnored = this.bug === 'MP2' && by !== this.ballot.node
    for (const [slot, ballot, value] of isIgnored ? [] : accepted) {
      const known = this.reported.get(slot)
      if (known === undefined || compareBallots(ballot, known.ballot) > 0) this.reported.set(slot, { ballot, value })
    }
    return this.isMajority(this.promisedBy)
  }

  /** Ends phase 1. Any reported value may have been chosen, so all are proposed again, with no-ops in the gaps. */
  lead(applied: number): AcceptRequest['proposals'] {
    this.role = 'leader'
    this.nextSlot = applied + 1
    const last = Math.max(applied, ...this.reported.keys())
    const proposals: (readonly [slot: number, value: SlotValue])[] = []
    while (this.nextSlot <= last) {
      const value = this.reported.get(this.nextSlot)?.value ?? null
      proposals.push([this.propose(value), value])
    }
    return proposals
  }

  /** Begins phase 2 of the next slot. @returns the slot */
  propose(value: SlotValue): number {
    this.open.set(this.nextSlot, { value, acceptedBy: new Set() })
    return this.nextSlot++
  }

  /** Records that an acceptor has accepted the proposal in `slot`, and returns whether a majority now has. */
  receiveAccepted(slot: number, by: string): boolean {
    const open = this.open.get(slot)
    open?.acceptedBy.add(by)
    return open !== undefined && this.isMajority(open.acceptedBy)
  }

  /** Removes a chosen proposal from the pending ones, and returns its value. */
  close(slot: number): SlotValue {
    const { value } = this.open.get(slot)!
    this.open.delete(slot)
    return value
  }

  /** At most `count` proposals that an acceptor has not accepted yet. */
  unaccepted(by: string, count: number): AcceptRequest['proposals'] {
    return [...this.open]
      .filter(([, { acceptedBy }]) => !acceptedBy.has(by))
      .slice(0, count)
      .map(([slot, { value }]) => [slot, value])
  }

  stepDown(): void {
    this.role = 'follower'
    this.open = new Map()
  }

  private isMajority({ size }: ReadonlySet<string>): boolean {
    return size > this.acceptors / 2
  }
}
