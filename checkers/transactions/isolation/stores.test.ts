/** Checks histories of 3,000 transactions from simulated databases with known isolation levels. */
import { expect, test } from 'vitest'
import { type DatabaseKind, simulateTransactions, type TransactionModel } from '../../../bench/transaction-histories.ts'
import { type Checker, unlimited } from '../../core/checker.ts'
import { type History, HistoryBuilder } from '../../core/history/history.ts'
import { createListAppendChecker } from '../list-append.ts'
import { createRwRegisterChecker } from '../rw-register.ts'
import { versionOrderSources } from './register/order.ts'

const history = (database: DatabaseKind, model: TransactionModel): History => {
  const builder = new HistoryBuilder()
  simulateTransactions(database, model, 3000, (event) => builder.add(event))
  return builder.build()
}

const checkers: Readonly<Record<TransactionModel, (level: string) => Checker>> = {
  'list-append': createListAppendChecker,
  'rw-register': (level) => createRwRegisterChecker(level, versionOrderSources),
}

test.each(['list-append', 'rw-register'] as const)(
  '%s histories from simulated databases pass the levels that the database provides, and fail stronger ones',
  (model) => {
    const judge = (database: DatabaseKind, level: string) => checkers[model](level)(history(database, model), unlimited)
    expect(judge('serializable', 'strict-serializable').valid).toBe(true)
    expect(judge('snapshot', 'strong-snapshot-isolation').valid).toBe(true)
    expect(judge('snapshot', 'repeatable-read').valid).toBe(false)
    expect(judge('none', 'read-committed').valid).toBe(false)
    expect(judge('lagging', 'serializable').valid).toBe(false)
  },
)
