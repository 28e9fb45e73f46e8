/**
 * Transactions recorded from real databases still satisfy and violate the same isolation levels as when they were
 * recorded.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { type Checker, unlimited } from '../../checkers/core/checker.ts'
import { restrictToOperations } from '../../checkers/testing/histories.ts'
import { listAnomalies } from '../../checkers/testing/verdicts.ts'
import { createListAppendChecker } from '../../checkers/transactions/list-append.ts'
import { createRwRegisterChecker } from '../../checkers/transactions/rw-register.ts'
import { readHistory } from './read.ts'

const folder = join(import.meta.dirname, '../../corpus/histories/recorded/transactions')

/**
 * The strongest level that a history satisfies, the weakest that it violates, and an anomaly that proves the violation.
 */
interface ExpectedLevels {
  readonly keeps: string
  readonly breaks?: readonly [level: string, anomaly: string]
  /** The checker for the history's data type; list-append by default. */
  readonly at?: (level: string) => Checker
}
const expectedLevels: Readonly<Record<string, ExpectedLevels>> = {
  'postgres-read-committed.jsonl': {
    keeps: 'read-committed',
    breaks: ['snapshot-isolation', 'lost-update'],
  },
  'postgres-repeatable-read.jsonl': {
    keeps: 'snapshot-isolation',
    breaks: ['repeatable-read', 'G2-item'],
  },
  'postgres-serializable.jsonl': { keeps: 'strict-serializable' },
  'mariadb-repeatable-read.jsonl': {
    keeps: 'read-committed',
    breaks: ['repeatable-read', 'lost-update'],
  },
  'mariadb-snapshots.jsonl': {
    keeps: 'snapshot-isolation',
    breaks: ['repeatable-read', 'G2-item'],
  },
  'mariadb-replica-reads.jsonl': {
    keeps: 'serializable',
    breaks: ['strong-session-serializable', 'G-single-item-process'],
  },
  'postgres-long-fork.jsonl': {
    keeps: 'parallel-snapshot-isolation',
    breaks: ['snapshot-isolation', 'G-nonadjacent-item'],
    at: createRwRegisterChecker,
  },
  'galera.jsonl': { keeps: 'read-committed', breaks: ['snapshot-isolation', 'lost-update'] },
}

test('every recorded history has expected isolation levels', () => {
  const recorded = readdirSync(folder).filter((name) => name.endsWith('.jsonl'))
  expect(recorded.toSorted()).toEqual(Object.keys(expectedLevels).toSorted())
})

test.each(Object.entries(expectedLevels))(
  '%s satisfies and violates the expected isolation levels',
  (name, { keeps, breaks, at = createListAppendChecker }) => {
    const { history } = readHistory(join(folder, name))
    expect(at(keeps)(history, unlimited).valid).toBe(true)
    if (breaks === undefined) return
    const [level, type] = breaks
    const verdict = at(level)(history, unlimited)
    const anomalies = listAnomalies(verdict)
    const shown = anomalies.find((anomaly) => anomaly.type === type)
    expect(shown, `${type} among ${anomalies.map((anomaly) => anomaly.type)}`).toBeDefined()
    expect(at(level)(restrictToOperations(history, shown!.ops), unlimited).valid).toBe(false)
  },
)
