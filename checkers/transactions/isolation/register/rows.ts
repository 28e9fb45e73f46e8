/** Groups versions by register, and sorts each group by a history position that the caller supplies. */
import { NONE } from '../../../core/history/history.ts'
import { binarySearch, bucketSort } from '../../../shared/sorting.ts'
import { keyOfVersion, type Versions } from './versions.ts'

export class SortedVersions {
  /** Sorted by register, then by position. */
  readonly versions: Int32Array
  private readonly start: Int32Array
  private readonly moments: Int32Array
  private place: Int32Array | undefined

  /** O(n) @param of by version: its position in the history, or NONE to leave it out */
  constructor(
    private readonly all: Versions,
    of: Int32Array,
  ) {
    const { keys, history } = all.transactions
    const { items } = bucketSort(of, history.length)
    const byKey = bucketSort(
      items.map((version) => keyOfVersion(all, version)),
      keys,
    )
    this.start = byKey.offset
    this.versions = byKey.items.map((at) => items[at]!)
    this.moments = this.versions.map((version) => of[version]!)
  }

  /** The end index (exclusive) of the versions of this version's register. */
  end(version: number): number {
    return this.start[keyOfVersion(this.all, version) + 1]!
  }

  /** The index range of the versions of this version's register whose position is before `moment`. O(log n) */
  until(version: number, moment: number): readonly [start: number, end: number] {
    const start = this.start[keyOfVersion(this.all, version)]!
    return [start, binarySearch(start, this.end(version), (at) => this.moments[at]! >= moment)]
  }

  /** The versions of a register. */
  of(key: number): Int32Array {
    return this.versions.subarray(this.start[key]!, this.start[key + 1]!)
  }

  /** The version's index within its register, as a one-element list. Empty for NONE and for versions that were left out. */
  placesOf(version: number): readonly number[] {
    if (this.place === undefined) {
      this.place = new Int32Array(this.all.size).fill(NONE)
      for (let at = 0; at < this.versions.length; at++) this.place[this.versions[at]!] = at
    }
    const place = this.place[version] ?? NONE
    return place === NONE ? [] : [place - this.start[keyOfVersion(this.all, version)]!]
  }
}
