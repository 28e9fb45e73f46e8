/** Shrinks a set of transactions to a minimal subset that still shows a violation when checked as its own history. */
import { minimize, restrictHistory } from '../../shared/minimize.ts'
import { buildTransactionColumns, type TransactionColumns } from './columns.ts'
import type { DataType } from './initial.ts'

/** Builds a history from a subset of the transactions. Indexes and times are preserved. */
export const restrictTransactions = (
  { history, invoked, initials }: TransactionColumns,
  some: readonly number[],
  type: DataType,
): TransactionColumns => {
  const positions = some.map((one) => invoked[one]!)
  return buildTransactionColumns(restrictHistory(history, positions).history, type, initials, {
    deletes: true,
  })
}

/**
 * Removes transactions until every remaining one is needed for the violation.
 * @param isWrong whether a subset still shows the violation
 */
export const minimizeTransactions = (
  all: TransactionColumns,
  type: DataType,
  isWrong: (transactions: TransactionColumns) => boolean,
): TransactionColumns => {
  const kept = minimize([...all.first.keys()], (rest) => isWrong(restrictTransactions(all, rest, type)))
  return restrictTransactions(all, kept, type)
}
