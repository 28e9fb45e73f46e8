/** Groups versions by register, and sorts each group by a history position that the caller supplies. */
import { NONE } from '../../../core/history/history.ts'
import { binarySearch, bucketSort } from '../../../shared/sorting.ts'
import { keyOfVersion, type RegisterVersions } from './versions.ts'

export class SortedVersions {
  /** Sorted by register, then by position. */
  readonly versions: Int32Array
  private readonly start: Int32Array
  private readonly moments: Int32Array
  private place: Int32Array | undefined

  /** O(n) @param of for each version: the history position to sort it by, or NONE to leave it out */
  constructor(
    private readonly all: RegisterVersions,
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

  /** The index in `versions` at which the group of this version's register ends (exclusive). */
  end(version: number): number {
    return this.start[keyOfVersion(this.all, version) + 1]!
  }

  /**
   * Within the group of this version's register, finds the index range of the versions whose history position is before
   * `moment`. O(log n)
   */
  until(version: number, moment: number): readonly [start: number, end: number] {
    const start = this.start[keyOfVersion(this.all, version)]!
    return [start, binarySearch(start, this.end(version), (at) => this.moments[at]! >= moment)]
  }

  /** The versions of a register. */
  of(key: number): Int32Array {
    return this.versions.subarray(this.start[key]!, this.start[key + 1]!)
  }

  /**
   * The version's index within its register's group, as a one-element list. Empty if `version` is NONE or was left out.
   */
  placesOf(version: number): readonly number[] {
    if (this.place === undefined) {
      this.place = new Int32Array(this.all.size).fill(NONE)
      for (let at = 0; at < this.versions.length; at++) this.place[this.versions[at]!] = at
    }
    const place = this.place[version] ?? NONE
    return place === NONE ? [] : [place - this.start[keyOfVersion(this.all, version)]!]
  }
}
