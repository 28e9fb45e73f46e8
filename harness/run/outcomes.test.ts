import { expect, test } from 'vitest'
import { DefiniteError, Refused } from '../base/errors.ts'
import { MalformedAnswer } from '../base/malformed-answer.ts'
import { outcomeOfAnswer, outcomeOfError } from './outcomes.ts'
import { shapeChecks } from './shapes.ts'

const safe = new Set(['read'])
const step = (value: unknown) => [['r', 1, value]]

test.each([
  ['register', 'read', null, 7, 'rubbish'],
  ['register', 'read', null, null, Number.NaN],
  ['set', 'read', null, [1], [1, 'rubbish']],
  ['set', 'read', null, [], undefined],
  ['queue', 'dequeue', null, null, 1.5],
  ['id', 'generate', null, 'a1', {}],
  ['bank', 'read', null, { a: 1, b: null }, { a: 'x' }],
  ['predicate', 'scan', null, [[1], []], [[1]]],
  ['rw-register', 'txn', step(null), step(3), step([3])],
  ['list-append', 'txn', step(null), step([3]), step(3)],
  ['list-append', 'txn', step(null), step(null), []],
] as const)(
  'for the data type %s, a %s invoked with %j may return %j, but %j is malformed',
  (type, f, value, right, wrong) => {
    const judge = (answer: unknown) =>
      outcomeOfAnswer({ safe, checkShape: shapeChecks[type] }, { f, value }, 'ok', answer)
    expect(judge(right)).toEqual({ type: 'ok', value: right })
    expect(judge(wrong)).toMatchObject({
      type: f === 'read' ? 'fail' : 'info',
      malformed: expect.stringContaining('expected'),
    })
  },
)

test('a refused compare-and-set that saw garbage is malformed', () => {
  const judge = (saw: unknown) =>
    outcomeOfError({ safe, checkShape: shapeChecks.register }, { f: 'cas', value: [1, 2] }, new Refused([1, 2, saw]))
  expect(judge(3)).toEqual({ type: 'fail', value: [1, 2, 3] })
  expect(judge('rubbish').malformed).toContain('rubbish')
})

test('a malformed answer inside a rolled-back transaction is reported, and the transaction fails', () => {
  const cause = new MalformedAnswer('x', 'an integer')
  const error = new DefiniteError('rolled back', { cause })
  expect(outcomeOfError({ safe }, { f: 'txn', value: [] }, error)).toEqual({
    type: 'fail',
    error: 'rolled back',
    malformed: '"x", expected an integer',
  })
})
