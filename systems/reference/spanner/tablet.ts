/**
 * The state machine of a group: versions of values (Corbett and others 2012, section 2.1), prepared transactions, and
 * the outcomes of the transactions that this group has coordinated or taken part in. If the log has two outcomes for a
 * transaction, the first one wins.
 */
import type { Json } from '../../../harness/index.ts'
import type { StateMachine } from '../shared/logged-machine.ts'
import type { LockOwner, LockRequest } from '../shared/transactions/lock-table.ts'
import type { ReadTarget, Write } from '../shared/transactions/messages.ts'
import { type Version, Versions } from '../shared/transactions/versions.ts'
import type { Outcome, ReadResult } from './messages.ts'

/** How long old versions are kept for readers, ms. */
const KEPT_MS = 10_000

/** A prepared transaction. If it commits, its timestamp is at least `stamp`. */
export interface PreparedTransaction {
  readonly owner: LockOwner
  readonly stamp: number
  readonly coordinator: string
  readonly writes: readonly Write[]
  readonly locks: readonly LockRequest[]
}

export type Command =
  | { readonly f: 'prepare'; readonly prepared: PreparedTransaction }
  /** The coordinator's decision, with the writes in its own group. */
  | ({ readonly f: 'decide'; readonly writes: readonly Write[] } & Ended)
  /** The decision as a participant learned it from the coordinator. */
  | ({ readonly f: 'finish' } & Ended)

interface Ended extends Outcome {
  readonly transaction: string
}

export class Tablet implements StateMachine<Command, Outcome> {
  private readonly versions = new Versions<Version>((all) => {
    const firstKept = all.findLastIndex(({ at }) => !this.hasSnapshot(at))
    return all.slice(Math.max(0, firstKept))
  })
  private prepared = new Map<string, PreparedTransaction>()
  /**
   * The commit timestamp of each decided transaction, or null for an abort. Entries are never dropped, because that
   * would need the agreement of all participants.
   */
  private outcomes = new Map<string, number | null>()

  apply(command: Command): Outcome {
    const name = command.f === 'prepare' ? command.prepared.owner.name : command.transaction
    const decided = this.outcomeOf(name)
    if (decided !== undefined) return decided
    if (command.f === 'prepare') {
      this.prepared.set(name, this.prepared.get(name) ?? command.prepared)
      return { stamp: command.prepared.stamp }
    }
    const { stamp } = command
    const { writes } = command.f === 'decide' ? command : (this.prepared.get(name) ?? { writes: [] })
    this.outcomes.set(name, stamp)
    this.prepared.delete(name)
    if (stamp !== null) {
      // Advance the latest timestamp even without writes in this group, so that snapshot reads respect this commit's
      // commit wait.
      this.versions.latestAt = Math.max(this.versions.latestAt, stamp)
      for (const [key, value] of writes) this.versions.add(key, { value, at: stamp })
    }
    return { stamp }
  }

  /** Undefined if the transaction is undecided, or its outcome is not known here. */
  outcomeOf(transaction: string): Outcome | undefined {
    const stamp = this.outcomes.get(transaction)
    return stamp === undefined ? undefined : { stamp }
  }

  isPrepared(transaction: string): boolean {
    return this.prepared.has(transaction)
  }

  allPrepared(): readonly PreparedTransaction[] {
    return [...this.prepared.values()]
  }

  /** The last commit timestamp. */
  get latestStamp(): number {
    return this.versions.latestAt
  }

  /** Whether the versions that a read at `stamp` needs are still kept. */
  hasSnapshot(stamp: number): boolean {
    return stamp > this.latestStamp - KEPT_MS
  }

  /** Reads what was committed up to a timestamp; by default the latest values. */
  read({ keys, partition }: ReadTarget, stamp = Number.POSITIVE_INFINITY): ReadResult {
    const lookUp = (key: string): Json | undefined => {
      const version = this.versions.asOf(key, stamp)
      return version === 'truncated' ? undefined : version?.value
    }
    if (keys !== undefined) return { values: keys.map((key) => lookUp(key) ?? null) }
    const rows = this.versions.rowsOf(partition).flatMap((key) => {
      const value = lookUp(key)
      return value === undefined ? [] : [[key, value] as const]
    })
    return { rows }
  }

  snapshot() {
    const { versions, outcomes } = this
    return { versions: versions.snapshot(), prepared: this.allPrepared(), outcomes: [...outcomes] }
  }

  restore({ versions, prepared, outcomes }: ReturnType<Tablet['snapshot']>): void {
    this.versions.restore(versions)
    this.prepared = new Map(prepared.map((one) => [one.owner.name, one]))
    this.outcomes = new Map(outcomes)
  }
}
