/**
 * Computes how stale each read must have been, which gives a lower and an upper bound for the k of k-atomicity.
 *
 * Lower bound: in every order, a read missed each write that was invoked after the returned value had taken effect and that
 * itself took effect before the read began. Upper bound: if every write takes effect as late as possible, a read misses at
 * most the writes that took effect between its value and its invocation.
 *
 * Example: write 1, write 2, write 3 and a read of 1 run one after another. The read is two versions behind, so k = 3.
 *
 * O(n log n): one sweep over the reads, with a Fenwick tree that counts the writes.
 */
import { binarySearch, sortedIndices } from '../../shared/sorting.ts'
import type { Clusters } from './clusters.ts'
import type { Clock } from './delta-atomicity.ts'

export interface Staleness {
  /** By read: the number of newer versions that it missed in every order. */
  readonly behind: Int32Array
  /** By read: a lower bound on how long its value had been overwritten when it began. */
  readonly late: Float64Array
  readonly most: number
}

export const measureStaleness = (clusters: Clusters, clock: Clock): Staleness => {
  const { begun, done, writes, reads, source, asked } = clusters
  const byDone = sortedIndices(done)
  const byBegun = sortedIndices(begun)
  /** For each suffix of `byBegun`: the earliest `done` of its writes. */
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
  // Reads are sorted by invocation, so one pass counts the writes that were done before each.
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
