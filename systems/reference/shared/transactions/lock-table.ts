/**
 * A lock table for partitions and their rows, with intention locks (Gray, Lorie, Putzolu, Traiger, "Granularity of
 * locks and degrees of consistency in a shared data base", 1976). Wound-wait prevents deadlocks: an older transaction
 * wounds (aborts) a younger one that holds a conflicting lock, and a younger one waits for an older one (Rosenkrantz,
 * Stearns, Lewis, "System level concurrency control for distributed database systems", 1978, section 4). A prepared
 * transaction cannot be wounded here; it is reported to the caller instead.
 *
 * Example: T1 is older than T2, and both want an exclusive lock on x. If T1 has it, T2 waits. If T2 has it, T1 gets it
 * at once and T2 loses all its locks.
 *
 * Granting compares each waiter of a lock with its holders and with the older waiters, so it is at worst quadratic in
 * the number of transactions at that lock.
 */
import { isRow, partitionOf } from './messages.ts'

/** Intention shared, intention exclusive, shared, shared with intention exclusive, and exclusive. */
export type Mode = 'IS' | 'IX' | 'S' | 'SIX' | 'X'

/**
 * A transaction that holds or requests locks. For wound-wait, the one that began earlier is older; names break ties.
 */
export interface LockOwner {
  readonly name: string
  readonly began: number
}

export interface LockClaim {
  readonly owner: LockOwner
  readonly lock: string
  readonly mode: Mode
}

/** The effects of a claim or a release. */
export interface LockEffects {
  /** Claims that are now granted. */
  readonly granted: readonly LockClaim[]
  /** Transactions that have lost all their locks, and must not commit. */
  readonly wounded: readonly string[]
  /**
   * Younger transactions that hold a conflicting lock, but are prepared and cannot be wounded here. The caller should
   * ask their coordinators to abort them, because they may be waiting for the older transaction on another node.
   */
  readonly prepared: readonly string[]
}

interface Lock {
  readonly holders: Map<string, LockClaim>
  /** At most one claim per transaction, oldest first. */
  waiting: readonly LockClaim[]
}

export class LockTable {
  private readonly locks = new Map<string, Lock>()
  /** Owner → the locks that it holds or waits for. */
  private readonly touched = new Map<string, Set<string>>()
  private readonly pinned = new Set<string>()

  /** Requests a lock, or upgrades one that the transaction already holds. */
  claim({ owner, lock: name, mode }: LockClaim): LockEffects {
    const lock = this.lockNamed(name)
    const held = lock.holders.get(owner.name)?.mode
    const claim = { owner, lock: name, mode: held === undefined ? mode : combineModes(held, mode) }
    if (held === claim.mode) return { granted: [claim], wounded: [], prepared: [] }
    this.touch(owner.name, name)
    const earlier = lock.waiting.find((one) => one.owner.name === owner.name)
    const wanted = earlier === undefined ? claim : { ...claim, mode: combineModes(earlier.mode, claim.mode) }
    const others = lock.waiting.filter((one) => one !== earlier)
    lock.waiting = [...others, wanted].sort((a, b) => (isOlder(a.owner, b.owner) ? -1 : 1))
    const younger = [...lock.holders.values()]
      .filter((one) => conflicts(one, wanted) && isOlder(owner, one.owner))
      .map((one) => one.owner.name)
    const wounded = younger.filter((one) => !this.pinned.has(one))
    const prepared = younger.filter((one) => this.pinned.has(one))
    const freed = new Set([name, ...wounded.flatMap((one) => this.forget(one))])
    return { granted: [...freed].flatMap((one) => this.admit(one)), wounded, prepared }
  }

  /** Takes all of these locks or none, without waiting or wounding. @returns whether it took them */
  claimNow(claims: readonly LockClaim[]): boolean {
    const isFree = (claim: LockClaim): boolean =>
      [...(this.locks.get(claim.lock)?.holders.values() ?? [])].every((one) => !conflicts(one, claim))
    if (!claims.every(isFree)) return false
    for (const claim of claims) this.hold(claim)
    return true
  }

  /** Whether a transaction holds a lock in this mode or a stronger one. */
  holds(owner: string, lock: string, mode: Mode): boolean {
    const held = this.locks.get(lock)?.holders.get(owner)?.mode
    return held !== undefined && combineModes(held, mode) === held
  }

  /** Marks a transaction as prepared, so that it can no longer be wounded. */
  pin(owner: string): void {
    this.pinned.add(owner)
  }

  /** Releases all locks of a transaction, or just the lock `only`. */
  release(owner: string, only?: string): LockEffects {
    const freed = only === undefined ? this.forget(owner) : this.drop(owner, only)
    return { granted: freed.flatMap((one) => this.admit(one)), wounded: [], prepared: [] }
  }

  private lockNamed(name: string): Lock {
    return this.locks.getOrInsertComputed(name, () => ({ holders: new Map(), waiting: [] }))
  }

  private touch(owner: string, lock: string): void {
    this.touched.getOrInsertComputed(owner, () => new Set()).add(lock)
  }

  private hold({ owner, lock: name, mode }: LockClaim): LockClaim {
    const { holders } = this.lockNamed(name)
    const held = holders.get(owner.name)?.mode
    const claim = { owner, lock: name, mode: held === undefined ? mode : combineModes(held, mode) }
    holders.set(owner.name, claim)
    this.touch(owner.name, name)
    return claim
  }

  /** Grants waiting claims. A claim never overtakes an older one that conflicts with it. */
  private admit(name: string): readonly LockClaim[] {
    const lock = this.lockNamed(name)
    const granted: LockClaim[] = []
    const stillWaiting: LockClaim[] = []
    for (const claim of lock.waiting) {
      const blockers = [...lock.holders.values(), ...stillWaiting]
      if (blockers.some((one) => conflicts(one, claim))) stillWaiting.push(claim)
      else granted.push(this.hold(claim))
    }
    lock.waiting = stillWaiting
    if (lock.holders.size + stillWaiting.length === 0) this.locks.delete(name)
    return granted
  }

  /** Removes a transaction from the table. @returns the locks that it held or waited for */
  private forget(owner: string): readonly string[] {
    this.pinned.delete(owner)
    return [...(this.touched.get(owner) ?? [])].flatMap((name) => this.drop(owner, name))
  }

  private drop(owner: string, name: string): readonly string[] {
    const lock = this.locks.get(name)
    if (lock === undefined) return []
    lock.holders.delete(owner)
    lock.waiting = lock.waiting.filter((one) => one.owner.name !== owner)
    const rest = this.touched.get(owner)
    rest?.delete(name)
    if (rest?.size === 0) this.touched.delete(owner)
    return [name]
  }
}

const isOlder = (one: LockOwner, other: LockOwner): boolean =>
  one.began < other.began || (one.began === other.began && one.name < other.name)

/** For each mode, the modes that other transactions may hold at the same time (Gray and others 1976, table 1). */
const compatible: Readonly<Record<Mode, readonly Mode[]>> = {
  IS: ['IS', 'IX', 'S', 'SIX'],
  IX: ['IS', 'IX'],
  S: ['IS', 'S'],
  SIX: ['IS'],
  X: [],
}

const conflicts = (one: LockClaim, other: LockClaim): boolean =>
  one.owner.name !== other.owner.name && !compatible[one.mode].includes(other.mode)

/** Returns the weakest lock mode that is at least as strong as both arguments. */
const combineModes = (one: Mode, other: Mode): Mode => {
  if (one === other || included[one].includes(other)) return one
  return included[other].includes(one) ? other : 'SIX'
}

/** The weaker modes that each mode includes. */
const included: Readonly<Record<Mode, readonly Mode[]>> = {
  IS: [],
  IX: ['IS'],
  S: ['IS'],
  SIX: ['IS', 'IX', 'S'],
  X: ['IS', 'IX', 'S', 'SIX'],
}

export type LockRequest = readonly [name: string, mode: Mode]

/** The locks that a transaction needs to read (`S`) or write (`X`) keys. */
export const locksFor = (keys: readonly string[], mode: 'S' | 'X'): readonly LockRequest[] =>
  keys.flatMap((key) => {
    const own = [key, mode] as const
    return isRow(key) ? [[partitionOf(key), mode === 'S' ? 'IS' : 'IX'] as const, own] : [own]
  })
