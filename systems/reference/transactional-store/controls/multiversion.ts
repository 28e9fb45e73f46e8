/**
 * Snapshot isolation (Berenson and others, "A Critique of ANSI SQL Isolation Levels", 1995, section 4.2) across shards,
 * as in Percolator (Peng & Dabek 2010, section 2.2). A single timestamp oracle orders all snapshots and commits. A
 * transaction reads the versions that were committed before its snapshot, and waits for prepared transactions that may
 * still commit such a version. If two concurrent transactions write the same key, the first committer wins.
 *
 * Example: T1 and T2 take snapshots at 3 and 4, and T1 commits x at 5. T2 still reads the old x, and aborts if it also
 * writes x.
 */
import { hasWriteTo, type ReadTarget } from '../../shared/transactions/messages.ts'
import { removeMatching } from '../../shared/world.ts'
import type { ReadingTransaction } from '../commands.ts'
import type { Validator, WrittenVersion } from '../machine.ts'
import { type AdmitCallback, ConcurrencyControl } from './concurrency-control.ts'

interface WaitingRead {
  readonly reader: ReadingTransaction
  readonly wanted: ReadTarget
  readonly then: AdmitCallback
}

export class MultiversionControl extends ConcurrencyControl {
  override readonly validatesReads = false
  private readonly waiting: WaitingRead[] = []
  /** For seeded bug TX10: transaction → the snapshot that this shard took for it. */
  private readonly ownSnapshots = new Map<string, number>()

  override admitRead(reader: ReadingTransaction, wanted: ReadTarget, then: AdmitCallback): void {
    this.waiting.push({ reader, wanted, then })
    this.admitWaiting()
  }

  override read(reader: ReadingTransaction, key: string): WrittenVersion | 'truncated' | undefined {
    if (this.machine.has('TX11')) return this.machine.uncommitted(key)
    return this.machine.versions.asOf(key, this.snapshotOf(reader))
  }

  /** Reads from a snapshot are always consistent. */
  isConsistent(): boolean {
    return true
  }

  override end(): void {
    this.admitWaiting()
  }

  private admitWaiting(): void {
    const ready = removeMatching(
      this.waiting,
      ({ reader, wanted }) =>
        this.machine.has('TX11') ||
        !this.machine.preparedParts.some(
          ({ began, writes }) => began < this.snapshotOf(reader) && hasWriteTo(writes, wanted),
        ),
    )
    for (const { then } of ready) then(true)
  }

  private snapshotOf({ transaction, began }: ReadingTransaction): number {
    if (!this.machine.has('TX10')) return began
    return this.ownSnapshots.getOrInsertComputed(transaction, () => this.machine.versions.latestAt)
  }
}

/**
 * The first-committer-wins check. It fails if one of the transaction's written keys was committed after its snapshot,
 * or is written by a prepared transaction.
 */
export const isFirstCommitter: Validator = ({ began, writes }, machine) => {
  if (machine.has('TX9')) return true
  const written = new Set(writes.map(([key]) => key))
  return (
    writes.every(([key]) => (machine.versions.latest(key)?.at ?? 0) <= began) &&
    machine.preparedParts.every((other) => other.writes.every(([key]) => !written.has(key)))
  )
}
