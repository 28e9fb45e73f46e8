/** How a shard isolates transactions from each other. The default methods take no locks. */
import type { ReadTarget } from '../../shared/transactions/messages.ts'
import type { ReadingTransaction, TransactionPart } from '../commands.ts'
import type { ShardMachine, WrittenVersion } from '../machine.ts'

/** Called once with true if the transaction may continue, or with false if it must abort. */
export type AdmitCallback = (isAdmitted: boolean) => void

export abstract class ConcurrencyControl {
  /** Whether reads are validated at commit. If they are not, the shard must confirm its leadership before each read. */
  readonly validatesReads: boolean = true

  constructor(protected readonly machine: ShardMachine) {}

  /** Calls back when a transaction may read. */
  admitRead(_reader: ReadingTransaction, _wanted: ReadTarget, then: AdmitCallback): void {
    then(true)
  }

  /** The version of a key that a transaction sees; `truncated` if that version has been dropped. */
  read(_reader: ReadingTransaction, key: string): WrittenVersion | 'truncated' | undefined {
    return this.machine.versions.latest(key)
  }

  /** Returns the lock epoch that the transaction got with its first lock at this shard; 0 if it has no locks. */
  lockEpochOf(_transaction: string): number {
    return 0
  }

  /**
   * Calls back when the shard may log the transaction's prepare record. Validation may still reject the transaction.
   */
  admitPrepare(_part: TransactionPart, then: AdmitCallback): void {
    then(true)
  }

  /** Whether all reads of a read-only transaction were valid at a single point in time. */
  abstract isConsistent(part: TransactionPart): boolean

  /** Restores the locks, if any, of a transaction that was prepared before this node began to serve the shard. */
  restorePrepared(_part: TransactionPart): void {}

  /** Called when a transaction has ended at this shard. */
  end(_transaction: string): void {}

  /** Called periodically to end transactions whose clients have gone silent. */
  tick(): void {}
}
