/** Indexes the versions that appear in an external read or a final write, by register, together with their reads. */
import { NONE, OK } from '../../../core/history/history.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import { READ } from '../columns.ts'
import { keyOfVersion, type Versions } from './versions.ts'

export interface VersionIndex {
  /** The versions of a register are at [start[key], start[key + 1]), with the initial version first. */
  readonly all: Int32Array
  readonly start: Int32Array
  /** By version: its index in `all`, or NONE. */
  readonly place: Int32Array
  /** The external reads of version `all[i]` are at [readsFrom[i], readsFrom[i + 1]). */
  readonly reads: Int32Array
  readonly readsFrom: Int32Array
  /** By external read: the same transaction's final write to that register, or NONE. */
  readonly update: Int32Array
}

/** O(micro-operations + registers) */
export const indexVersions = (versions: Versions): VersionIndex => {
  const { transactions, version, size, previous } = versions
  const { kind, keys, owner, outcome } = transactions
  // // This includes aborted and intermediate writes if a transaction read them.
  const isShown = new Uint8Array(size)
  for (let at = 0; at < version.length; at++) if (version[at] !== NONE) isShown[version[at]!] = 1
  // // Initial versions have the largest numbers, but must sort first.
  const inOrder = (at: number): number => (at < keys ? owner.length + at : at - keys)
  const keyAt = new Int32Array(size).fill(NONE)
  for (let at = 0; at < size; at++)
    if (isShown[inOrder(at)] === 1) keyAt[at] = keyOfVersion(versions, inOrder(at))
  const { offset: start, items } = bucketSort(keyAt, keys)
  const all = items.map(inOrder)
  const place = new Int32Array(size).fill(NONE)
  for (let at = 0; at < all.length; at++) place[all[at]!] = at
  const { offset: readsFrom, items: reads } = bucketSort(
    version.map((one, at) =>
      one !== NONE && kind[at] === READ && outcome[owner[at]!] === OK ? place[one]! : NONE,
    ),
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
export const readsOf = ({ place, reads, readsFrom }: VersionIndex, version: number): Int32Array =>
  reads.subarray(readsFrom[place[version]!]!, readsFrom[place[version]! + 1]!)
