/**
 * Infers version order from real time, assuming that each register is linearizable (the zones of Gibbons and Korach
 * 1997). Version a precedes version b if a transaction that ended with a completed before a transaction that started
 * with b was invoked. So each version needs just two times: its earliest completion and its latest invocation.
 *
 * Example: w(x, 1) and w(x, 2) overlap. After both complete, a read returns 2, so version 1 precedes version 2.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import { SortedVersions } from './rows.ts'
import type { VersionIndex } from './shown-versions.ts'
import { forEachVersionAccess, type RegisterVersions } from './versions.ts'

export class VersionZones {
  /**
   * For each version: the earliest-completing transaction that wrote it, or that read it without overwriting it. NONE
   * if there is none.
   */
  readonly ended: Int32Array
  /**
   * For each version: the latest-invoked transaction that read it, or that wrote it without reading first. NONE if
   * there is none.
   */
  readonly began: Int32Array

  /** Takes time quadratic in the length of each transaction. */
  constructor(private readonly versions: RegisterVersions) {
    const { size, outcome, completed } = versions.transactions
    const ended = new Int32Array(versions.size).fill(NONE)
    const began = new Int32Array(versions.size).fill(NONE)
    for (let one = 0; one < size; one++) {
      if (outcome[one] === FAIL) continue
      forEachVersionAccess(versions, one, (found, left) => {
        // Transactions are numbered in invocation order, so the last assignment wins.
        began[found] = one
        if (outcome[one] !== OK) return
        const known = ended[left]!
        if (known === NONE || completed[one]! < completed[known]!) ended[left] = one
      })
    }
    this.ended = ended
    this.began = began
  }

  /**
   * Returns the versions that pass `wanted`, sorted by the invocation time of their `began` transaction. O(versions)
   */
  found(wanted: (version: number) => boolean): SortedVersions {
    const { invoked } = this.versions.transactions
    return new SortedVersions(
      this.versions,
      this.began.map((one, version) => (one === NONE || !wanted(version) ? NONE : invoked[one]!)),
    )
  }

  /**
   * Visits each version of the register that has an `ended` transaction. The register's versions in `found` from index
   * `low` on come after the visited version in real time.
   */
  eachLeft(
    { all, start }: VersionIndex,
    key: number,
    found: SortedVersions,
    visit: (version: number, low: number) => void,
  ): void {
    const { completed } = this.versions.transactions
    for (let at = start[key]!; at < start[key + 1]!; at++) {
      const ended = this.ended[all[at]!]!
      if (ended === NONE) continue
      const [begin, low] = found.until(all[at]!, completed[ended]! + 1)
      visit(all[at]!, low - begin)
    }
  }
}
