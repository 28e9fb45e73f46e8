/**
 * Computes how stale each read must have been, which gives a lower and an upper bound for the k of k-atomicity.
 *
 * Lower bound: count the writes that began after the read's value took effect, and that took effect before the read
 * began. The read missed these in every order. Upper bound: let every write take effect as late as possible, and count
 * the writes between the read's value and the read.
 *
 * Example: write 1, write 2, write 3 and a read of 1 run one after another. The read is two versions behind, so k = 3.
 *
 * O(n log n): one sweep over the reads, with a Fenwick tree that counts the writes.
 */
import { binarySearch, sortedIndices } from '../../shared/sorting.ts'
import type { WriteClusters } from './clusters.ts'
import type { PositionToTime } from './delta-atomicity.ts'

export interface StalenessMeasurement {
  /** For each read: the minimum number of newer versions that it missed. */
  readonly behind: Int32Array
  /** For each read: the minimum time for which its value had been overwritten when the read began. */
  readonly late: Float64Array
  readonly maxBehind: number
}

export const measureStaleness = (clusters: WriteClusters, clock: PositionToTime): StalenessMeasurement => {
  const { begun, done, writes, reads, source, readInvoked } = clusters
  const byDone = sortedIndices(done)
  const byBegun = sortedIndices(begun)
  /** Entry i is the earliest time by which any of the writes `byBegun[i..]` had taken effect. */
  const firstDone = new Float64Array(writes + 1).fill(Number.POSITIVE_INFINITY)
  for (let at = writes - 1; at >= 0; at--) firstDone[at] = Math.min(firstDone[at + 1]!, done[byBegun[at]!]!)
  const rankBegun = new Int32Array(writes)
  byBegun.forEach((write, at) => {
    rankBegun[write] = at
  })
  const behind = new Int32Array(reads)
  const late = new Float64Array(reads)
  const counted = new FenwickTree(writes)
  let maxBehind = 0
  let doneSoFar = 0
  // The reads are sorted by invocation, so a single pass can count the writes that took effect before each read.
  for (let read = 0; read < reads; read++) {
    const valueInstalled = done[source[read]!]!
    const from = readInvoked[read]!
    while (doneSoFar < writes && done[byDone[doneSoFar]!]! < from) counted.add(rankBegun[byDone[doneSoFar++]!]!)
    const older = binarySearch(0, writes, (at) => begun[byBegun[at]!]! > valueInstalled)
    behind[read] = doneSoFar - counted.below(older)
    if (firstDone[older]! < from) late[read] = clock(from) - clock(firstDone[older]!)
    const later = doneSoFar - binarySearch(0, writes, (at) => done[byDone[at]!]! > valueInstalled)
    maxBehind = Math.max(maxBehind, later)
  }
  return { behind, late, maxBehind }
}

/** A Fenwick tree that counts how many of the added numbers are below a bound. */
class FenwickTree {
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
