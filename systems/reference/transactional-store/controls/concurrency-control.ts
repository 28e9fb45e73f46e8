/** How a shard isolates transactions from each other. The default methods take no locks. */
import type { ReadTarget } from '../../shared/transactions/messages.ts'
import type { Part, Reader } from '../commands.ts'
import type { Machine, WrittenVersion } from '../machine.ts'

/** Called once, with whether the transaction may continue. */
export type Then = (may: boolean) => void

export abstract class ConcurrencyControl {
  /** Whether reads are validated at commit. If they are not, the shard must confirm its leadership before each read. */
  readonly validatesReads: boolean = true

  constructor(protected readonly machine: Machine) {}

  /** Calls back when a transaction may read. */
  admitRead(_reader: Reader, _wanted: ReadTarget, then: Then): void {
    then(true)
  }

  /** The version of a key that a transaction sees; `truncated` if that version has been dropped. */
  read(_reader: Reader, key: string): WrittenVersion | 'truncated' | undefined {
    return this.machine.versions.latest(key)
  }

  /** The epoch of a transaction's locks here; 0 if it has none. */
  lockEpochOf(_transaction: string): number {
    return 0
  }

  /** Calls back when a part may be proposed for preparing. The state machine may still reject it in validation. */
  admitPrepare(_part: Part, then: Then): void {
    then(true)
  }

  /** Whether all reads of a read-only transaction were valid at a single point in time. */
  abstract isConsistent(part: Part): boolean

  /** Takes over a part that was prepared before this node began to serve the shard. */
  restorePrepared(_part: Part): void {}

  /** Called when a transaction has ended at this shard. */
  end(_transaction: string): void {}

  /** Called periodically to end transactions whose clients have gone silent. */
  tick(): void {}
}
