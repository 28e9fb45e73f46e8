/** Tests predicate reads in Elle's format. The first cases come from the tests of `elle.closed-predicate`. */
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { createRwRegisterChecker } from '../rw-register.ts'

/** Checks a history in which all transactions are concurrent, after an `init` operation that sets the initial rows. */
const check = (level: string, init: object, ...transactions: readonly unknown[]) => {
  const events = (f: string, values: readonly unknown[]): EventInput[] =>
    (['invoke', 'ok'] as const).flatMap((type) => values.map((value, process) => ({ type, process, f, value })))
  const history = History.from([...events('init', [init]), ...events('txn', transactions)])
  return createRwRegisterChecker(level)(history, unlimited)
}

const all = (rows: object) => ['rp', 'true', rows]

test.each<[string, string, object, ...unknown[]]>([
  [
    'G1c',
    'two transactions each see the write of the other',
    {},
    [['w', 'x', 1], all({ x: 1, y: 2 })],
    [['w', 'y', 2], all({ x: 1, y: 2 })],
  ],
  [
    'G1c',
    'two transactions each see the delete of the other',
    { x: 0, y: 0 },
    [['delete', 'x'], all({})],
    [['delete', 'y'], all({})],
  ],
  [
    'G2',
    'two transactions each miss the insert of the other',
    {},
    [all({}), ['insert', 1, 5]],
    [all({}), ['insert', 2, 6]],
  ],
  [
    'G-single',
    'a scan sees only one of two deletes of a transaction',
    { x: 1, y: 1 },
    [
      ['delete', 'x'],
      ['delete', 'y'],
    ],
    [all({ x: 1 })],
  ],
  ['predicate-read-miss', 'a scan misses a row that matched all along', { x: 3 }, [['rp', ['mod', 2, 1], {}]]],
  [
    'predicate-read-miss',
    'a scan misses a row that its own transaction inserted',
    {},
    [
      ['insert', 'x', 3],
      ['rp', ['=', 3], {}],
    ],
  ],
  ['garbage-read', 'a scan returns a row that does not match', { x: 3 }, [['rp', ['=', 4], { x: 3 }]]],
])('%s is reported if %s', (type, _, init, ...transactions) => {
  expect(check('serializable', init, ...transactions)).toHaveProperty('anomalies.0.type', type)
})

test('repeatable read allows phantoms, but not two transactions that each see the delete of the other', () => {
  const phantom = [[all({}), all({ x: 1 })], [['insert', 'x', 1]]]
  expect(check('repeatable-read', {}, ...phantom).valid).toBe(true)
  expect(check('snapshot-isolation', {}, ...phantom).valid).toBe(false)
  const dirty = ['x', 'y'].map((key) => [['delete', key], all({})])
  expect(check('repeatable-read', { x: 0, y: 0 }, ...dirty).valid).toBe(false)
})

test('a scan must return an initial row even if no operation mentions its key', () => {
  const value = [all({})]
  const history = History.from((['invoke', 'ok'] as const).map((type) => ({ type, process: 0, f: 'txn', value })))
  expect(createRwRegisterChecker('serializable', [], { initials: { x: 1 } })(history, unlimited).valid).toBe(false)
})

test('an unsupported predicate makes the verdict unknown', () => {
  expect(check('serializable', {}, [['rp', ['<', 3], {}]])).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('operation 2: predicate ["<",3]: expected'),
  })
})
