/**
 * Computes the intervals in which a client certainly held a lock, called holdings. Each acknowledged acquire starts one
 * holding. Holdings are returned in the order of those acknowledgements.
 */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { isRenewed, type LockOwner, readLockOperation, readOwner } from '../../models/locks/operations.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import type { ExactNumber } from '../../shared/exact-numbers.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { getRecordedOperation } from '../../shared/part.ts'
import { binarySearch } from '../../shared/sorting.ts'

export interface LockHolding {
  /** The lock, as an index into the history's keys; NONE if the operations have no key. */
  readonly key: number
  readonly owner: LockOwner
  readonly process: number
  /** The history positions of the acquire's invocation (`start`) and completion (`from`). */
  readonly start: number
  readonly from: number
  /**
   * The first history position at which the lock may be free again, because a release was invoked or the lease expired.
   */
  until: number
  /** The first history position at which the lease has expired, unless it was renewed. */
  readonly leaseEnd: number
  /** The position of the release that says that the lease was renewed, or NONE. */
  renewed: number
  /** The position of the first release that may have ended the holding, or infinity. */
  firstRelease: number
  /** The fencing token. String tokens cannot be ordered. */
  readonly token: ExactNumber | string | undefined
  /**
   * The position at which the owner invoked its previous release, or NONE. Only releases acknowledged before this
   * acquire count.
   */
  readonly released: number
}

/**
 * Returns all holdings of a history. O(n log n), because the end of each lease is found by binary search.
 * @param leaseMs the length of every lease; overrides the lease that an acquire records
 * @throws UnsupportedOperationError if `leaseMs` is finite and the history has no timestamps
 */
export const readHoldings = (
  history: History,
  meter: ResourceMeter,
  leaseMs: number | undefined,
): readonly LockHolding[] => {
  if (leaseMs !== undefined && leaseMs < Infinity && history.length > 0 && !history.timed)
    throw new UnsupportedOperationError('a lease needs times, and the events have none')
  const { type, process, f, partner } = history.columns
  const holders = new HoldingTracker(history, leaseMs)
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const name = history.fs[f[position]!]!
    if (name !== 'acquire' && name !== 'release')
      throw unexpectedOperationError(history, position, 'acquire or release')
    const isInvoked = type[position] === INVOKE
    if (name === 'release' && isInvoked) holders.release(position)
    else if (name === 'release' && type[position] === OK) holders.released(partner[position]!)
    else if (!isInvoked && type[position] === OK) holders.acquired(partner[position]!, position)
  }
  return holders.held
}

/** The state of one owner on one lock. */
interface OwnerState {
  holding: LockHolding | undefined
  /** The positions of the invocation and completion of each acknowledged release. */
  readonly releases: [start: number, end: number][]
}

class HoldingTracker {
  readonly held: LockHolding[] = []
  private readonly locks = new Map<number, Map<LockOwner, OwnerState>>()
  /** Maps a process to the name of its client, once a response has revealed that name. */
  private readonly names = new Map<number, LockOwner>()

  constructor(
    private readonly history: History,
    private readonly leaseMs: number | undefined,
  ) {}

  /** Ends the owner's holding at the invocation of a release that may succeed. */
  release(start: number): void {
    if (readLockOperation(getRecordedOperation(this.history, start)) === undefined) return
    const owner = this.findOwner(start)
    for (const [one, { holding }] of this.lock(start)) {
      // If the releasing process's client name is unknown, assume that the release may end the holding of any named
      // client.
      const mayBeOwner = one === owner || (typeof owner === 'number' && typeof one === 'string')
      if (holding === undefined || !mayBeOwner) continue
      holding.until = Math.min(holding.until, start)
      holding.firstRelease = Math.min(holding.firstRelease, start)
    }
  }

  released(start: number): void {
    const recorded = getRecordedOperation(this.history, start)
    if (readLockOperation(recorded) === undefined) return
    const { releases, holding } = this.ownerState(start, this.findOwner(start))
    releases.push([start, this.history.columns.partner[start]!])
    if (holding?.firstRelease === start && holding.until < start && isRenewed(recorded)) {
      holding.until = start
      holding.renewed = start
    }
  }

  acquired(start: number, from: number): void {
    const { history } = this
    const op = readLockOperation(getRecordedOperation(history, start))
    if (op?.f !== 'acquire') return
    const { owner, token } = op
    const { time, key, process } = history.columns
    if (typeof owner === 'string') this.names.set(process[start]!, owner)
    const ownerState = this.ownerState(start, owner)
    const until = this.leaseMs === undefined ? op.until : time[start]! + this.leaseMs * 1e6
    const leaseEnd = binarySearch(0, time.length, (position) => time[position]! >= until)
    const holding: LockHolding = {
      key: key[start]!,
      owner,
      process: process[start]!,
      start,
      from,
      token,
      renewed: NONE,
      firstRelease: Infinity,
      leaseEnd,
      until: leaseEnd,
      released: ownerState.releases.findLast(([, end]) => end < start)?.[0] ?? NONE,
    }
    const { holding: before } = ownerState
    if (before !== undefined) before.until = Math.min(before.until, from)
    ownerState.holding = holding
    this.held.push(holding)
  }

  private findOwner(start: number): LockOwner {
    const owner = readOwner(getRecordedOperation(this.history, start))
    return typeof owner === 'string' ? owner : (this.names.get(owner) ?? owner)
  }

  private lock(start: number): Map<LockOwner, OwnerState> {
    const key = this.history.columns.key[start]!
    const known = this.locks.get(key) ?? new Map<LockOwner, OwnerState>()
    this.locks.set(key, known)
    return known
  }

  private ownerState(start: number, owner: LockOwner): OwnerState {
    const lock = this.lock(start)
    const known = lock.get(owner) ?? { holding: undefined, releases: [] }
    lock.set(owner, known)
    return known
  }
}
