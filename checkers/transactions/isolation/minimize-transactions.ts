/** Shrinks a set of transactions to a minimal subset that still shows a violation when checked as its own history. */
import { minimize, restrictHistory } from '../../shared/minimize.ts'
import { type Transactions, transactionsOf } from './columns.ts'
import type { DataType } from './initial.ts'

/** Builds a history from a subset of the transactions. Indexes and times are preserved. */
export const restrictTransactions = (
  { history, invoked, initials }: Transactions,
  some: readonly number[],
  type: DataType,
): Transactions => {
  const positions = some.map((one) => invoked[one]!)
  return transactionsOf(restrictHistory(history, positions).history, type, initials, {
    deletes: true,
  })
}

/**
 * Removes transactions until every remaining one is needed for the violation.
 * @param isWrong whether a subset still shows the violation
 */
export const minimizeTransactions = (
  all: Transactions,
  type: DataType,
  isWrong: (transactions: Transactions) => boolean,
): Transactions => {
  const kept = minimize([...all.first.keys()], (rest) =>
    isWrong(restrictTransactions(all, rest, type)),
  )
  return restrictTransactions(all, kept, type)
}
