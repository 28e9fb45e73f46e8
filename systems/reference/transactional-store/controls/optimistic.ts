/**
 * Optimistic concurrency control (Kung & Robinson, "On Optimistic Methods for Concurrency Control", 1981). Transactions
 * read committed values without locks and are validated at commit. Every read must still be current, including reads
 * that found nothing, and the transaction must have no read-write or write-write conflict with another one that is
 * committing at the same time (section 5, parallel validation).
 *
 * Example: T1 and T2 both read x and y; T1 writes x and T2 writes y. If T1 prepares first, T2 fails validation, whether
 * T1 is still prepared or has committed. Validation compares the transaction with every prepared one on the shard.
 */
import { partitionOf } from '../../shared/transactions/messages.ts'
import type { TransactionPart } from '../commands.ts'
import type { Validator } from '../machine.ts'
import { ConcurrencyControl } from './concurrency-control.ts'

export class OptimisticControl extends ConcurrencyControl {
  isConsistent(part: TransactionPart): boolean {
    return isSerializable(part, this.machine)
  }
}

/** Whether the transaction would have the same effect if it ran alone, now. */
export const isSerializable: Validator = (part, machine) => {
  if (!machine.isCurrent(machine.has('TX8') ? onlyFound(part) : part)) return false
  if (machine.has('TX7')) return true
  return machine.preparedParts.every((other) => !overwrites(other, part) && !overwrites(part, other))
}

const onlyFound = ({ reads, scans }: TransactionPart): Pick<TransactionPart, 'reads' | 'scans'> => ({
  reads: reads.filter(([, writer]) => writer !== null),
  scans: scans.filter(([, rows]) => rows.length > 0),
})

/** Whether the first transaction writes a key that the second one reads, scans or writes. */
const overwrites = ({ writes }: TransactionPart, { reads, writes: others, scans }: TransactionPart): boolean => {
  const written = new Set(writes.map(([key]) => key))
  const partitions = new Set(writes.map(([key]) => partitionOf(key)))
  return (
    [...reads, ...others].some(([key]) => written.has(key)) || scans.some(([partition]) => partitions.has(partition))
  )
}
