/** The read and write sets of each transaction, for checkers of workloads with a fixed transaction shape. */
import { FAIL, OK } from '../../core/history/history.ts'
import { READ, type Transactions } from './columns.ts'
import { formatKey, operation } from './describe.ts'

export interface Accesses {
  /** The transaction's number. */
  readonly one: number
  /** By key: the first read, unless the transaction wrote the key before it. Empty unless the transaction is ok. */
  readonly reads: ReadonlyMap<number, number>
  /** The micro-operation that last wrote each key. */
  readonly writes: ReadonlyMap<number, number>
}

/** All transactions in the order of their invocations. */
export function* accesses(transactions: Transactions): Iterable<Accesses> {
  const { size, first, end, kind, key, outcome } = transactions
  for (let one = 0; one < size; one++) {
    const reads = new Map<number, number>()
    const writes = new Map<number, number>()
    for (let at = first[one]!; at < end[one]!; at++)
      if (kind[at] !== READ) writes.set(key[at]!, at)
      else if (outcome[one] === OK && !writes.has(key[at]!) && !reads.has(key[at]!))
        reads.set(key[at]!, at)
    yield { one, reads, writes }
  }
}

/** The reason why the check is vacuous, if no ok transaction has a read. O(micro-operations) */
export const vacuousReason = ({
  size,
  first,
  end,
  kind,
  outcome,
}: Transactions): string | undefined => {
  for (let one = 0; one < size; one++)
    if (outcome[one] === OK && kind.subarray(first[one], end[one]).includes(READ)) return undefined
  return 'no read completed'
}

/** The writer of each key, for histories that write every key at most once. */
export interface SingleWriters {
  /** The transaction that wrote each key, if it did not fail. */
  readonly writer: ReadonlyMap<number, number>
  /** Set if several transactions wrote one key, which makes the verdict unknown. */
  readonly doubt: string | undefined
}

/** O(micro-operations) */
export const writtenOnce = (transactions: Transactions): SingleWriters => {
  const writer = new Map<number, number>()
  let doubt: string | undefined
  for (const { one, writes } of accesses(transactions)) {
    if (transactions.outcome[one] === FAIL) continue
    for (const key of writes.keys()) {
      const other = writer.get(key)
      if (other !== undefined)
        doubt ??=
          `${operation(transactions, other)} and ${operation(transactions, one)} both write ` +
          `${formatKey(transactions, key)}: expected every key once at most`
      writer.set(key, one)
    }
  }
  return { writer, doubt }
}
