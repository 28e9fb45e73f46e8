/** The fewest transactions that still show what is wrong: a part of a history is a history of its own. */
import { minimize, restrictHistory } from '../../shared/minimize.ts'
import { type Transactions, transactionsOf } from './columns.ts'
import type { DataType } from './initial.ts'

/** Some of the transactions as a history of their own; `index` and time stay. */
export const restricted = (
  { history, invoked, initials }: Transactions,
  some: readonly number[],
  type: DataType,
): Transactions => {
  const positions = some.map((one) => invoked[one]!)
  return transactionsOf(restrictHistory(history, positions).history, type, initials, {
    deletes: true,
  })
}

/** Transactions of which none can be left out. @param isWrong whether some transactions still show it */
export const minimizeTransactions = (
  all: Transactions,
  type: DataType,
  isWrong: (transactions: Transactions) => boolean,
): Transactions => {
  const kept = minimize([...all.first.keys()], (rest) => isWrong(restricted(all, rest, type)))
  return restricted(all, kept, type)
}
