/**
 * Computes the intervals in which a client certainly held a lock. Each acknowledged acquire gives one holding. They are
 * returned in the order of the acknowledgements.
 */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { NotInModel } from '../../core/model.ts'
import { type LockOwner, readLockOperation, readOwner } from '../../models/locks/operations.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import type { ExactNumber } from '../../shared/exact-numbers.ts'
import type { Meter } from '../../shared/limits.ts'
import { getRecordedOperation } from '../../shared/part.ts'
import { binarySearch } from '../../shared/sorting.ts'

export interface Holding {
  /** Number of the key, or NONE. */
  readonly key: number
  readonly owner: LockOwner
  readonly process: number
  /** Invocation and completion of the acquire. */
  readonly start: number
  readonly from: number
  /** The first position at which the lock may be free: its release is invoked, or its lease is over. */
  until: number
  /** The fencing token. String tokens cannot be ordered. */
  readonly token: ExactNumber | string | undefined
  /** Invocation of the owner's last release that was acknowledged before this acquire began, or NONE. */
  readonly released: number
}

/**
 * O(n log n), because the end of each lease is found by binary search.
 * @param leaseMs the length of every lease; overrides the lease that an acquire records
 * @throws NotInModel if `leaseMs` is finite and the history has no timestamps
 */
export const readHoldings = (
  history: History,
  meter: Meter,
  leaseMs: number | undefined,
): readonly Holding[] => {
  if (leaseMs !== undefined && leaseMs < Infinity && history.length > 0 && !history.timed)
    throw new NotInModel('a lease needs times, and the events have none')
  const { type, process, f, partner } = history.columns
  const holders = new Holders(history, leaseMs)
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
interface Dealings {
  holding: Holding | undefined
  /** Invocations and completions of the releases that were acknowledged. */
  readonly releases: [start: number, end: number][]
}

class Holders {
  readonly held: Holding[] = []
  private readonly locks = new Map<number, Map<LockOwner, Dealings>>()
  /** By process: the name of its client, if a response revealed it. */
  private readonly names = new Map<number, LockOwner>()

  constructor(
    private readonly history: History,
    private readonly leaseMs: number | undefined,
  ) {}

  /** Ends the owner's holding at the invocation of a release that may succeed. */
  release(start: number): void {
    if (readLockOperation(getRecordedOperation(this.history, start)) === undefined) return
    const owner = this.ownerOf(start)
    for (const [one, { holding }] of this.lock(start)) {
      // A process whose client is unknown may act for any client.
      const isIts = one === owner || (typeof owner === 'number' && typeof one === 'string')
      if (holding !== undefined && isIts) holding.until = Math.min(holding.until, start)
    }
  }

  released(start: number): void {
    if (readLockOperation(getRecordedOperation(this.history, start)) === undefined) return
    const { releases } = this.dealings(start, this.ownerOf(start))
    releases.push([start, this.history.columns.partner[start]!])
  }

  acquired(start: number, from: number): void {
    const { history } = this
    const op = readLockOperation(getRecordedOperation(history, start))
    if (op?.f !== 'acquire') return
    const { owner, token } = op
    const { time, key, process } = history.columns
    if (typeof owner === 'string') this.names.set(process[start]!, owner)
    const dealings = this.dealings(start, owner)
    const until = this.leaseMs === undefined ? op.until : time[start]! + this.leaseMs * 1e6
    const holding: Holding = {
      key: key[start]!,
      owner,
      process: process[start]!,
      start,
      from,
      token,
      until: binarySearch(0, time.length, (position) => time[position]! >= until),
      released: dealings.releases.findLast(([, end]) => end < start)?.[0] ?? NONE,
    }
    const { holding: before } = dealings
    if (before !== undefined) before.until = Math.min(before.until, from)
    dealings.holding = holding
    this.held.push(holding)
  }

  private ownerOf(start: number): LockOwner {
    const owner = readOwner(getRecordedOperation(this.history, start))
    return typeof owner === 'string' ? owner : (this.names.get(owner) ?? owner)
  }

  private lock(start: number): Map<LockOwner, Dealings> {
    const key = this.history.columns.key[start]!
    const known = this.locks.get(key) ?? new Map<LockOwner, Dealings>()
    this.locks.set(key, known)
    return known
  }

  private dealings(start: number, owner: LockOwner): Dealings {
    const lock = this.lock(start)
    const known = lock.get(owner) ?? { holding: undefined, releases: [] }
    lock.set(owner, known)
    return known
  }
}
