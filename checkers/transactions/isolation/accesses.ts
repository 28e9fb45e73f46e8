/** The read and write sets of each transaction, for checkers of workloads with a fixed transaction shape. */
import { FAIL, OK } from '../../core/history/history.ts'
import { READ, type TransactionColumns } from './columns.ts'
import { formatKey, operation } from './describe.ts'

export interface ReadWriteSets {
  /** The transaction's number. */
  readonly one: number
  /**
   * Maps each key to the transaction's first read of it. Reads that follow the transaction's own write are left out.
   * Empty unless the transaction committed.
   */
  readonly reads: ReadonlyMap<number, number>
  /** The micro-operation that last wrote each key. */
  readonly writes: ReadonlyMap<number, number>
}

/** Yields the read set and write set of every transaction, in invocation order. */
export function* listReadWriteSets(transactions: TransactionColumns): Iterable<ReadWriteSets> {
  const { size, first, end, kind, key, outcome } = transactions
  for (let txn = 0; txn < size; txn++) {
    const reads = new Map<number, number>()
    const writes = new Map<number, number>()
    for (let at = first[txn]!; at < end[txn]!; at++)
      if (kind[at] !== READ) writes.set(key[at]!, at)
      else if (outcome[txn] === OK && !writes.has(key[at]!) && !reads.has(key[at]!)) reads.set(key[at]!, at)
    yield { one: txn, reads, writes }
  }
}

/**
 * Returns 'no read completed' if no committed transaction has a read, because the check then proves nothing.
 * O(micro-operations)
 */
export const vacuousReason = ({ size, first, end, kind, outcome }: TransactionColumns): string | undefined => {
  for (let txn = 0; txn < size; txn++)
    if (outcome[txn] === OK && kind.subarray(first[txn], end[txn]).includes(READ)) return undefined
  return 'no read completed'
}

/** The writer of each key, for histories that write every key at most once. */
export interface SingleWriters {
  /** Maps each key to the transaction that wrote it. Failed transactions are left out. */
  readonly writer: ReadonlyMap<number, number>
  /** Set if several transactions wrote one key, which makes the verdict unknown. */
  readonly unknownReason: string | undefined
}

/** Finds the writer of each key, and notes any key that has two writers. O(micro-operations) */
export const findSingleWriters = (transactions: TransactionColumns): SingleWriters => {
  const writer = new Map<number, number>()
  let unknownReason: string | undefined
  for (const { one: txn, writes } of listReadWriteSets(transactions)) {
    if (transactions.outcome[txn] === FAIL) continue
    for (const key of writes.keys()) {
      const other = writer.get(key)
      if (other !== undefined)
        unknownReason ??=
          `${operation(transactions, other)} and ${operation(transactions, txn)} both write ` +
          `${formatKey(transactions, key)}: expected every key once at most`
      writer.set(key, txn)
    }
  }
  return { writer, unknownReason }
}
