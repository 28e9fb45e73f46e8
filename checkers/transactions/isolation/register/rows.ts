/** The versions of each register in the order of some moment, such as the one at which each was left. */
import { NONE } from '../../../core/history/history.ts'
import { binarySearch, bucketSort } from '../../../shared/sorting.ts'
import { keyOfVersion, type Versions } from './versions.ts'

export class Rows {
  /** Register by register. */
  readonly versions: Int32Array
  private readonly start: Int32Array
  private readonly moments: Int32Array
  private place: Int32Array | undefined

  /** @param of the position in the history for each version; NONE leaves it out. O(n) */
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

  /** Behind the last version of the same register. */
  end(version: number): number {
    return this.start[keyOfVersion(this.all, version) + 1]!
  }

  /** Where the versions of the same register begin, and the first that comes at a moment or later. O(log n) */
  until(version: number, moment: number): readonly [start: number, end: number] {
    const start = this.start[keyOfVersion(this.all, version)]!
    return [start, binarySearch(start, this.end(version), (at) => this.moments[at]! >= moment)]
  }

  /** The versions of a register. */
  of(key: number): Int32Array {
    return this.versions.subarray(this.start[key]!, this.start[key + 1]!)
  }

  /** The place of a version among those of its register, in a list; none for NONE and where it was left out. */
  placesOf(version: number): readonly number[] {
    if (this.place === undefined) {
      this.place = new Int32Array(this.all.size).fill(NONE)
      for (let at = 0; at < this.versions.length; at++) this.place[this.versions[at]!] = at
    }
    const place = this.place[version] ?? NONE
    return place === NONE ? [] : [place - this.start[keyOfVersion(this.all, version)]!]
  }
}
