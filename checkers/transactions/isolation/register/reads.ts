/**
 * Finds register anomalies that need no cycle: aborted, intermediate, garbage and future reads, internal
 * inconsistencies, and lost updates.
 */
import { FAIL, NONE, OK } from '../../../core/history/history.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import type { AnomalyTally } from '../anomaly-tally.ts'
import { READ } from '../columns.ts'
import { describeRead, formatKey, formatValue, operation, toInvocationIndexes } from '../describe.ts'
import type { RegisterVersions } from './versions.ts'

/**
 * Adds an anomaly to the tally for each invalid read and each lost update. O(micro-operations)
 * @throws LimitExceededError
 */
export const findWrongReads = (versions: RegisterVersions, tally: AnomalyTally, meter: ResourceMeter): void => {
  const { size, first, end, kind, outcome } = versions.transactions
  const reads = new ReadChecker(versions, tally)
  for (let one = 0; one < size; one++) {
    if (outcome[one] !== OK) continue
    for (let at = first[one]!; at < end[one]!; at++) {
      meter.step()
      if (kind[at] === READ) reads.checkRead(at, one)
      else reads.checkLostUpdate(at, one)
    }
  }
}

class ReadChecker {
  /**
   * For each version: the first read of it by a transaction that then wrote the register. A second such read is a lost
   * update.
   */
  private readonly updaterRead: Int32Array

  constructor(
    private readonly versions: RegisterVersions,
    private readonly tally: AnomalyTally,
  ) {
    this.updaterRead = new Int32Array(versions.size).fill(NONE)
  }

  checkRead(read: number, reader: number): void {
    const { transactions, writers, previous, intermediate, ambiguous } = this.versions
    const { key, value, outcome, owner, encodedInitials } = transactions
    const before = previous[read]!
    if (before !== NONE && value[before] !== value[read])
      this.report(
        'internal',
        read,
        [],
        `where its own operations before left ${formatValue(transactions, value[before]!)}`,
      )
    if (value[read] === encodedInitials.initial[key[read]!]) return
    const write = writers.of(key[read]!, value[read]!)
    if (write === NONE) {
      this.report('garbage-read', read, [], 'although nobody wrote that')
      return
    }
    if (ambiguous[write] === 1) return
    const writer = owner[write]!
    if (writer === reader) {
      if (write > read) this.report('future-read', read, [], 'before it wrote that itself')
      return
    }
    const name = operation(transactions, writer)
    if (outcome[writer] === FAIL) this.report('G1a', read, [writer], `although ${name}, which wrote that, failed`)
    else if (intermediate[write] === 1)
      this.report('G1b', read, [writer], `although ${name}, which wrote that, wrote more after it`)
  }

  /** Reports a lost update if another transaction read the same version and also wrote the register. */
  checkLostUpdate(write: number, writer: number): void {
    const { transactions, writers, previous, version } = this.versions
    const { kind, owner, key, value } = transactions
    let read = previous[write]!
    if (read === NONE || kind[read] !== READ) return
    for (; previous[read] !== NONE; read = previous[read]!) if (kind[previous[read]!] !== READ) return
    const found = version[read]!
    // A read of the transaction's own later write is a future read and not a lost update.
    if (found === NONE || owner[writers.of(key[read]!, value[read]!)] === writer) return
    const first = this.updaterRead[found]!
    if (first === NONE) {
      this.updaterRead[found] = read
      return
    }
    const other = owner[first]!
    this.tally.add('lost-update', () => ({
      summary:
        `${operation(transactions, other)} and ${operation(transactions, writer)} both read ` +
        `${formatKey(transactions, key[read]!)} = ${formatValue(transactions, value[read]!)} and wrote it`,
      ops: toInvocationIndexes(transactions, [other, writer]),
    }))
  }

  private report(type: string, read: number, others: readonly number[], why: string): void {
    const { transactions } = this.versions
    this.tally.add(type, () => ({
      summary: `${describeRead(transactions, read)}, ${why}`,
      ops: toInvocationIndexes(transactions, [transactions.owner[read]!, ...others]),
    }))
  }
}
