/**
 * An acceptor for all slots (Lamport, "Paxos Made Simple", 2001, sections 2.2 and 3): the ballot that it has promised,
 * and the last proposal that it has accepted in each slot. The node answers only when both are synced to disk.
 */
import type { Storage } from '../../../harness/index.ts'
import { type Snapshot, SnapshotLog } from '../shared/logged-machine.ts'
import type { Bug } from './bugs.ts'
import { type AcceptedProposal, type Ballot, compareBallots, NO_BALLOT, type SlotValue } from './messages.ts'

export interface Proposal {
  readonly ballot: Ballot
  readonly value: SlotValue
}

export class Acceptor {
  /** The acceptor rejects proposals with a lower ballot. */
  promised: Ballot
  private readonly log: SnapshotLog<AcceptedProposal, Snapshot>
  private readonly accepted = new Map<number, Proposal>()

  constructor(
    private readonly storage: Storage,
    private readonly bug: Bug | 'none',
  ) {
    this.promised = (storage.get('promised') as Ballot | undefined) ?? NO_BALLOT
    this.log = new SnapshotLog<AcceptedProposal, Snapshot>(storage, { index: 0, state: null })
    for (const [slot, ballot, value] of this.log.entries) this.accepted.set(slot, { ballot, value })
  }

  /** The latest snapshot. All slots up to its index are chosen. */
  get snapshot(): Snapshot {
    return this.log.snapshot
  }

  /** Phase 1b: promises to reject lower ballots. Returns false if a higher ballot has already been promised. */
  promise(ballot: Ballot): boolean {
    const order = compareBallots(ballot, this.promised)
    if (order > 0) {
      this.promised = ballot
      if (this.bug !== 'MP1') this.storage.put('promised', ballot)
    }
    return order >= 0
  }

  /** Phase 2b: accepts a proposal. The caller must first have promised the proposal's ballot. */
  accept(slot: number, { ballot, value }: Proposal): void {
    if (slot <= this.snapshot.index) return
    const before = this.accepted.get(slot)
    if (before !== undefined && compareBallots(before.ballot, ballot) >= 0) return
    this.accepted.set(slot, { ballot, value })
    this.log.append([slot, ballot, value])
  }

  at(slot: number): Proposal | undefined {
    return this.accepted.get(slot)
  }

  from(first: number): readonly AcceptedProposal[] {
    return [...this.accepted].flatMap(([slot, { ballot, value }]) =>
      slot >= first ? [[slot, ballot, value] as const] : [],
    )
  }

  /** Stores a snapshot, and discards the accepted proposals up to its index. */
  trim(snapshot: Snapshot): void {
    for (const slot of this.accepted.keys()) if (slot <= snapshot.index) this.accepted.delete(slot)
    this.log.replace(snapshot, this.from(0))
  }
}
