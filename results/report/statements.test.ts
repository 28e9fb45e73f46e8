import { expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { listSentStatements } from './statements.ts'

const historyOf = (...observations: readonly unknown[]) =>
  History.from(observations.map((value) => ({ type: 'info', process: 'nemesis', f: 'observe', value })))

const proof = [{ index: 4, process: 1 }]

test('a proof shows the statements of its operations, and only the tables that they mention', () => {
  const history = historyOf(
    { kind: 'setup', definitions: { t1: 'CREATE TABLE t1', t10: 'CREATE TABLE t10' } },
    { kind: 'sent', operation: 2, statements: ['SELECT v FROM t1'] },
    { kind: 'sent', operation: 4, statements: ['SELECT t10.v FROM t10'] },
  )
  expect(listSentStatements(history, proof)).toEqual([
    { heading: 'operation 4 of process 1 sent', texts: ['SELECT t10.v FROM t10'] },
    { heading: 'the run began with', texts: ['CREATE TABLE t10'] },
  ])
})

test('observations with fields of the wrong type show nothing', () => {
  const history = historyOf({ kind: 'setup', definitions: null }, { kind: 'sent', operation: 4, statements: 7 })
  expect(listSentStatements(history, proof)).toEqual([])
})
