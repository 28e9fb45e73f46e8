/**
 * Indexes register versions by key, together with the reads of each version. It covers only versions that pass between
 * transactions: final writes, and values that another transaction read.
 */
import { NONE, OK } from '../../../core/history/history.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import { READ } from '../columns.ts'
import { keyOfVersion, type RegisterVersions } from './versions.ts'

export interface VersionIndex {
  /**
   * All versions, grouped by register. The range [start[key], start[key + 1]) belongs to one register, and begins with
   * its initial version if that was read.
   */
  readonly all: Int32Array
  readonly start: Int32Array
  /** For each version: its index in `all`, or NONE. */
  readonly place: Int32Array
  /**
   * All external reads, grouped by version. The reads of `all[i]` are in the range [readsFrom[i], readsFrom[i + 1]).
   */
  readonly reads: Int32Array
  readonly readsFrom: Int32Array
  /** For each external read: the final write of the same transaction to the same register, or NONE. */
  readonly update: Int32Array
}

/** Groups the versions by register, and the reads by version. O(micro-operations + registers) */
export const indexVersions = (versions: RegisterVersions): VersionIndex => {
  const { transactions, version, size, previous } = versions
  const { kind, keys, owner, outcome } = transactions
  // Mark the versions to index. An aborted or intermediate write is included only if a transaction read it.
  const isShown = new Uint8Array(size)
  for (let at = 0; at < version.length; at++) if (version[at] !== NONE) isShown[version[at]!] = 1
  // Initial versions have the largest numbers, but must sort first.
  const inOrder = (at: number): number => (at < keys ? owner.length + at : at - keys)
  const keyAt = new Int32Array(size).fill(NONE)
  for (let at = 0; at < size; at++) if (isShown[inOrder(at)] === 1) keyAt[at] = keyOfVersion(versions, inOrder(at))
  const { offset: start, items } = bucketSort(keyAt, keys)
  const all = items.map(inOrder)
  const place = new Int32Array(size).fill(NONE)
  for (let at = 0; at < all.length; at++) place[all[at]!] = at
  const { offset: readsFrom, items: reads } = bucketSort(
    version.map((one, at) => (one !== NONE && kind[at] === READ && outcome[owner[at]!] === OK ? place[one]! : NONE)),
    all.length,
  )
  const update = new Int32Array(owner.length).fill(NONE)
  for (let at = 0; at < version.length; at++) {
    if (version[at] !== at || kind[at] === READ) continue
    let first = previous[at]!
    while (first !== NONE && previous[first] !== NONE) first = previous[first]!
    if (first !== NONE && kind[first] === READ) update[first] = at
  }
  return { all, start, place, reads, readsFrom, update }
}

/** The external reads of a version. */
export const listReadsOfVersion = ({ place, reads, readsFrom }: VersionIndex, version: number): Int32Array =>
  reads.subarray(readsFrom[place[version]!]!, readsFrom[place[version]! + 1]!)
