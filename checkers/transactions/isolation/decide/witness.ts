/**
 * Searches for one order of commits that explains all reads of registers and keeps real time, so that every level
 * holds. It is greedy and may miss an order. Of the transactions that can come next it takes those whose writes
 * nobody read, then the one that had to be there first.
 */
import { OK } from '../../../core/history/history.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import type { Dependencies } from '../weak/dependencies.ts'

const NEVER = 2 ** 31 - 1

export class Witness {
  /** The version that each register holds: the place of its write, or, behind those, the register for the initial one. */
  private readonly held: Int32Array
  /** The version that each read saw, and how many reads of each version are to come. */
  private readonly saw: Int32Array
  private readonly waiting: Int32Array
  /** When each transaction or the first one that read from it had ended; before all where nobody did. */
  private readonly due: Int32Array

  /** O(reads + writes) */
  constructor(private readonly dependencies: Dependencies) {
    const { transactions, read, source, firstWrite, write } = dependencies
    const { key, keys, owner } = transactions
    this.held = Int32Array.from({ length: keys }, (_, one) => write.length + one)
    this.saw = new Int32Array(read.length)
    this.waiting = new Int32Array(write.length + keys)
    this.due = new Int32Array(transactions.size).fill(-1)
    for (let at = 0; at < read.length; at++) {
      const from = source[at]!
      let version = write.length + key[read[at]!]!
      if (from !== INITIAL) {
        version = firstWrite[from]!
        while (version < firstWrite[from + 1]! && key[write[version]!] !== key[read[at]!]) version++
        if (this.due[from] === -1) this.due[from] = this.end(from)
        this.due[from] = Math.min(this.due[from]!, this.end(owner[read[at]!]!))
      }
      this.saw[at] = version
      this.waiting[version]!++
    }
  }

  /** Whether it finds an order of transactions, which share no register with others and come in the order of their invocations. */
  explains(part: readonly number[]): boolean {
    const { happened, transactions } = this.dependencies
    const left = part.filter((one) => happened[one] === 1)
    while (left.length > 0) {
      let next = -1
      let ended = NEVER
      for (let at = 0; at < left.length; at++) {
        const one = left[at]!
        if (transactions.invoked[one]! > ended) break
        ended = Math.min(ended, this.end(one))
        if (next !== -1 && this.due[one]! >= this.due[left[next]!]!) continue
        if (this.canCome(one)) next = at
      }
      if (next === -1) return false
      this.place(left[next]!)
      left.splice(next, 1)
    }
    return true
  }

  private end(one: number): number {
    const { outcome, completed } = this.dependencies.transactions
    return outcome[one] === OK ? completed[one]! : NEVER
  }

  /** Whether the registers hold what a transaction read, and nobody else is still to read what it overwrites. */
  private canCome(one: number): boolean {
    const { transactions, firstRead, read, firstWrite, write } = this.dependencies
    const { key } = transactions
    for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++)
      if (this.held[key[read[at]!]!] !== this.saw[at]) return false
    this.read(one, -1)
    let isFree = true
    for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++)
      if (this.waiting[this.held[key[write[at]!]!]!] !== 0) isFree = false
    this.read(one, 1)
    return isFree
  }

  private place(one: number): void {
    const { transactions, firstWrite, write } = this.dependencies
    this.read(one, -1)
    for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++)
      this.held[transactions.key[write[at]!]!] = at
  }

  private read(one: number, change: number): void {
    const { firstRead } = this.dependencies
    for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++)
      this.waiting[this.saw[at]!]! += change
  }
}
