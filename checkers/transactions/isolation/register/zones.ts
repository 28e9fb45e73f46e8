/**
 * The order of versions in real time, if registers are linearizable: a version comes before another one if a
 * transaction that left the first had ended before one began that found the second. Only the earliest such end and
 * the latest such beginning count (Gibbons and Korach 1997).
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import { Rows } from './rows.ts'
import type { Shown } from './shown-versions.ts'
import { eachInteraction, type Versions } from './versions.ts'

export class Zones {
  /** For each version the transaction that left it and ended first, or NONE. */
  readonly ended: Int32Array
  /** For each version the transaction that found it and began last, or NONE. */
  readonly began: Int32Array

  /** O(micro-operations²) of each transaction */
  constructor(private readonly versions: Versions) {
    const { size, outcome, completed } = versions.transactions
    const ended = new Int32Array(versions.size).fill(NONE)
    const began = new Int32Array(versions.size).fill(NONE)
    for (let one = 0; one < size; one++) {
      if (outcome[one] === FAIL) continue
      eachInteraction(versions, one, (found, left) => {
        // Transactions are numbered as they began.
        began[found] = one
        if (outcome[one] !== OK) return
        const known = ended[left]!
        if (known === NONE || completed[one]! < completed[known]!) ended[left] = one
      })
    }
    this.ended = ended
    this.began = began
  }

  /** The wanted versions by when they were found for the last time. O(versions) */
  found(wanted: (version: number) => boolean): Rows {
    const { invoked } = this.versions.transactions
    return new Rows(
      this.versions,
      this.began.map((one, version) => (one === NONE || !wanted(version) ? NONE : invoked[one]!)),
    )
  }

  /** Calls a function with each version of a register that was left, and from which place on all others were found only later. */
  eachLeft(
    { all, start }: Shown,
    key: number,
    found: Rows,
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
