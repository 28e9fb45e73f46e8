/**
 * The version order that real time implies if registers are linearizable (Gibbons and Korach 1997). Version a precedes
 * version b if a transaction that left a completed before a transaction that found b was invoked. So each version needs only
 * its earliest such completion and its latest such invocation.
 *
 * Example: w(x, 1) and w(x, 2) overlap. After both complete, a read returns 2, so version 1 precedes version 2.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import { SortedVersions } from './rows.ts'
import type { VersionIndex } from './shown-versions.ts'
import { eachInteraction, type Versions } from './versions.ts'

export class Zones {
  /** By version: the first transaction to complete among those that left it, or NONE. */
  readonly ended: Int32Array
  /** By version: the last transaction to be invoked among those that found it, or NONE. */
  readonly began: Int32Array

  /** Quadratic in the micro-operations of each transaction. */
  constructor(private readonly versions: Versions) {
    const { size, outcome, completed } = versions.transactions
    const ended = new Int32Array(versions.size).fill(NONE)
    const began = new Int32Array(versions.size).fill(NONE)
    for (let one = 0; one < size; one++) {
      if (outcome[one] === FAIL) continue
      eachInteraction(versions, one, (found, left) => {
        // // Transactions are numbered in invocation order, so the last assignment wins.
        began[found] = one
        if (outcome[one] !== OK) return
        const known = ended[left]!
        if (known === NONE || completed[one]! < completed[known]!) ended[left] = one
      })
    }
    this.ended = ended
    this.began = began
  }

  /** The wanted versions, sorted by the last invocation that found them. O(versions) */
  found(wanted: (version: number) => boolean): SortedVersions {
    const { invoked } = this.versions.transactions
    return new SortedVersions(
      this.versions,
      this.began.map((one, version) => (one === NONE || !wanted(version) ? NONE : invoked[one]!)),
    )
  }

  /**
   * Visits each version of the register that an ok transaction left. `low` is the index within the register's `found`
   * versions from which they follow it in real time.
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
