/**
 * How stale each read certainly was, and bounds for k. A read missed a version in every order if its write was
 * invoked after the value read was there, and took effect before the read began. In the order in which each
 * write takes effect as late as possible, it missed at most the writes done in between.
 */
import { binarySearch, sortedIndices } from '../../shared/sorting.ts'
import type { Clusters } from './clusters.ts'
import type { Clock } from './delta-atomicity.ts'

export interface Staleness {
  /** By read: how many versions it certainly was behind. */
  readonly behind: Int32Array
  /** By read: for how long a newer version had certainly been there when it began. */
  readonly late: Float64Array
  readonly most: number
}

export const measureStaleness = (clusters: Clusters, clock: Clock): Staleness => {
  const { begun, done, writes, reads, source, asked } = clusters
  const byDone = sortedIndices(done)
  const byBegun = sortedIndices(begun)
  /** Of the writes from each place of `byBegun` on, the first that was done. */
  const firstDone = new Float64Array(writes + 1).fill(Number.POSITIVE_INFINITY)
  for (let at = writes - 1; at >= 0; at--)
    firstDone[at] = Math.min(firstDone[at + 1]!, done[byBegun[at]!]!)
  const rankBegun = new Int32Array(writes)
  byBegun.forEach((write, at) => {
    rankBegun[write] = at
  })
  const behind = new Int32Array(reads)
  const late = new Float64Array(reads)
  const counted = new Counter(writes)
  let most = 0
  let doneSoFar = 0
  // Reads come by invocation, so the writes done before them are counted in one pass.
  for (let read = 0; read < reads; read++) {
    const there = done[source[read]!]!
    const from = asked[read]!
    while (doneSoFar < writes && done[byDone[doneSoFar]!]! < from)
      counted.add(rankBegun[byDone[doneSoFar++]!]!)
    const older = binarySearch(0, writes, (at) => begun[byBegun[at]!]! > there)
    behind[read] = doneSoFar - counted.below(older)
    if (firstDone[older]! < from) late[read] = clock(from) - clock(firstDone[older]!)
    const later = doneSoFar - binarySearch(0, writes, (at) => done[byDone[at]!]! > there)
    most = Math.max(most, later)
  }
  return { behind, late, most }
}

/** Counts numbers below a bound (a Fenwick tree). */
class Counter {
  private readonly tree: Int32Array

  constructor(size: number) {
    this.tree = new Int32Array(size + 1)
  }

  add(item: number): void {
    for (let at = item + 1; at < this.tree.length; at += at & -at) this.tree[at]!++
  }

  /** How many of the items added are smaller. */
  below(item: number): number {
    let count = 0
    for (let at = item; at > 0; at -= at & -at) count += this.tree[at]!
    return count
  }
}
