/**
 * Strict two-phase locking (Bernstein, Hadzilacos, Goodman 1987, chapter 3): a transaction takes shared locks when it
 * reads and exclusive locks when it prepares, and holds all of them until it ends.
 *
 * Locks are only in memory. A node that takes over a shard restores the locks of prepared transactions; all others are
 * lost. To detect this, a transaction gets a lock epoch with its first lock, and can prepare only in the epoch in which
 * it read. For example, T reads x in epoch 7 and the node restarts. T's prepare still carries epoch 7, which the shard
 * no longer has for T, so T aborts.
 */
import {
  type LockClaim,
  type LockEffects,
  type LockRequest,
  LockTable,
  locksFor,
} from '../../shared/transactions/lock-table.ts'
import type { ReadTarget } from '../../shared/transactions/messages.ts'
import { removeMatching } from '../../shared/world.ts'
import type { ReadingTransaction, TransactionPart } from '../commands.ts'
import type { ShardMachine } from '../machine.ts'
import { type AdmitCallback, ConcurrencyControl } from './concurrency-control.ts'

/** A transaction that is not prepared ends after this many ticks without a request. */
const IDLE_TICKS = 15

interface WaitingLocks {
  readonly owner: string
  readonly claims: readonly LockClaim[]
  readonly then: AdmitCallback
}

export class TwoPhaseLocking extends ConcurrencyControl {
  private readonly table = new LockTable()
  /** Transactions that have locks or wait for some. */
  private readonly active = new Map<string, { readonly lockEpoch: number; idleTicks: number }>()
  private readonly waiting: WaitingLocks[] = []

  /**
   * @param lastEpoch epochs are counted from here; no other run that serves the shard may use the same ones
   * @param wound asks the coordinator of a prepared transaction to abort it
   */
  constructor(
    machine: ShardMachine,
    private lastEpoch: number,
    private readonly wound: (transaction: string) => void,
  ) {
    super(machine)
  }

  override admitRead(reader: ReadingTransaction, wanted: ReadTarget, then: AdmitCallback): void {
    const claims = claimsOf(reader, this.readLocks(wanted))
    this.acquire(reader.transaction, claims, (isAdmitted) => {
      then(isAdmitted)
      if (this.machine.has('TX5'))
        for (const { owner, lock } of claims) this.handleLockEffects(this.table.release(owner.name, lock))
    })
  }

  override lockEpochOf(transaction: string): number {
    return this.active.get(transaction)?.lockEpoch ?? 0
  }

  override admitPrepare(part: TransactionPart, then: AdmitCallback): void {
    const { transaction, writes } = part
    if (!this.isConsistent(part)) {
      then(false)
      return
    }
    const keys = writes.map(([key]) => key)
    this.acquire(transaction, claimsOf(part, locksFor(keys, 'X')), (isAdmitted) => {
      if (isAdmitted) this.table.pin(transaction)
      then(isAdmitted)
    })
  }

  isConsistent({ transaction, lockEpoch, reads, scans }: TransactionPart): boolean {
    return reads.length + scans.length === 0 || lockEpoch === this.lockEpochOf(transaction)
  }

  override restorePrepared(part: TransactionPart): void {
    const { reads, scans, writes, transaction } = part
    const read = this.readLocks({ keys: reads.map(([key]) => key) })
    const scanned = scans.flatMap(([partition]) => this.readLocks({ partition }))
    const written = locksFor(
      writes.map(([key]) => key),
      'X',
    )
    this.table.claimNow(claimsOf(part, [...read, ...scanned, ...written]))
    this.table.pin(transaction)
  }

  override end(transaction: string): void {
    const effects = this.table.release(transaction)
    this.abort([transaction])
    this.handleLockEffects(effects)
  }

  override tick(): void {
    for (const [owner, one] of [...this.active]) {
      one.idleTicks++
      if (one.idleTicks > IDLE_TICKS && !this.machine.isPrepared(owner)) this.end(owner)
    }
  }

  private acquire(owner: string, claims: readonly LockClaim[], then: AdmitCallback): void {
    const one = this.active.getOrInsertComputed(owner, () => ({ lockEpoch: ++this.lastEpoch, idleTicks: 0 }))
    one.idleTicks = 0
    this.waiting.push({ owner, claims, then })
    for (const claim of claims) this.handleLockEffects(this.table.claim(claim))
    if (claims.length === 0) this.grantWaiting()
  }

  private handleLockEffects({ wounded, prepared }: LockEffects): void {
    for (const transaction of prepared) this.wound(transaction)
    this.abort(wounded)
    this.grantWaiting()
  }

  /** Fails the waiting requests of transactions that have lost their locks. */
  private abort(transactions: readonly string[]): void {
    for (const one of transactions) this.active.delete(one)
    const aborted = removeMatching(this.waiting, ({ owner }) => transactions.includes(owner))
    for (const { then } of aborted) then(false)
  }

  private grantWaiting(): void {
    const granted = removeMatching(this.waiting, ({ claims }) =>
      claims.every(({ owner, lock, mode }) => this.table.holds(owner.name, lock, mode)),
    )
    for (const { then } of granted) then(true)
  }

  private readLocks({ keys, partition }: ReadTarget): readonly LockRequest[] {
    if (keys !== undefined) return locksFor(keys, 'S')
    const { has, versions } = this.machine
    return has('TX6') ? locksFor(versions.rowsOf(partition), 'S') : [[partition, 'S']]
  }
}

const claimsOf = (
  { transaction: name, began }: ReadingTransaction,
  locks: readonly LockRequest[],
): readonly LockClaim[] => locks.map(([lock, mode]) => ({ owner: { name, began }, lock, mode }))
