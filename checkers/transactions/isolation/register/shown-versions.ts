/** All versions that transactions show, register by register, and who shows each. */
import { NONE, OK } from '../../../core/history/history.ts'
import { bucketSort } from '../../../shared/sorting.ts'
import { READ } from '../columns.ts'
import { keyOfVersion, type Versions } from './versions.ts'

export interface Shown {
  /** The versions of a register are those from `start[key]` on, before `start[key + 1]`, the initial one first. */
  readonly all: Int32Array
  readonly start: Int32Array
  /** The place of each version in `all`, or NONE. */
  readonly place: Int32Array
  /** The first reads of the version at a place: those from `readsFrom[place]` on, before the next. */
  readonly reads: Int32Array
  readonly readsFrom: Int32Array
  /** Of each first read of a register the last write to it by the same transaction, or NONE. */
  readonly update: Int32Array
}

/** O(micro-operations + registers) */
export const shownBy = (versions: Versions): Shown => {
  const { transactions, version, size, previous } = versions
  const { kind, keys, owner, outcome } = transactions
  // Read versions may be writes that no other transaction should see.
  const isShown = new Uint8Array(size)
  for (let at = 0; at < version.length; at++) if (version[at] !== NONE) isShown[version[at]!] = 1
  // The initial versions have the largest numbers, and come first.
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

/** The first reads of a version. */
export const readsOf = ({ place, reads, readsFrom }: Shown, version: number): Int32Array =>
  reads.subarray(readsFrom[place[version]!]!, readsFrom[place[version]! + 1]!)
