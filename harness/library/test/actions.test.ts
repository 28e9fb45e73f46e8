import { describe, expect, test } from 'vitest'
import { Refused } from '../../base/errors.ts'
import { always, defineTest, idempotent } from './index.ts'
import { failIfCalled, judge } from './testing/application.ts'

describe('the actions', () => {
  const echoes = always('put', () => true)

  test('must each succeed once, or the result is unknown and quotes the refusal', async () => {
    const act = (_: number, f: string): void => {
      if (f === 'get') throw new Refused('POST /oders: 404')
    }
    expect(await judge(echoes, () => ({ act }), ['put', 'get'])).toMatch(
      /^unknown: the action get never succeeded.*oders: 404/,
    )
  })

  test.each([
    ['only asserts', { $answer: null, verdicts: {}, hasNoResult: true }, /^valid$/],
    ['always gets null', null, /^unknown: the read-only action get returned nothing/],
  ])('may include a read that %s', async (_, answer, verdict) => {
    const actions = { put: failIfCalled, get: { run: failIfCalled, readOnly: true } }
    expect(await judge(echoes, () => ({ act: (_, f) => (f === 'get' ? answer : 1) }), [], { actions })).toMatch(verdict)
  })

  test('fail the test by their own assertions', async () => {
    const act = (id: number) => (id === 9 ? { $assertion: '1 == 2' } : 1)
    expect(await judge(echoes, () => ({ act }))).toBe('violation: action-assertion')
  })
})

test.each<[object, string]>([
  [{ compose: undefined }, 'compose: expected the path of a file, found nothing'],
  [{ invariant: {} }, 'unknown field "invariant"'],
  [{ services: 'api' }, 'services: expected a list of names, found "api"'],
  [{ actions: {} }, 'actions: expected at least one'],
  [{ actions: { put: { input: failIfCalled } } }, 'actions.put: expected a function, or { input, run }'],
  [{ actions: { put: { run: failIfCalled, weight: 0 } } }, 'actions.put.weight: expected a positive number'],
  [{ invariants: { ok: failIfCalled } }, 'invariant "ok": expected always(…), eventually(…)'],
  [{ invariants: { put: always(failIfCalled) } }, 'an action has the same name'],
  [{ invariants: { ok: idempotent('pot') } }, 'unknown action "pot"'],
  [{ timeLimit: 'long' }, 'timeLimit: '],
  [{ settle: '1 day' }, 'settle: '],
])('defineTest refuses %o', (fields, message) => {
  expect(() => defineTest({ compose: 'c.yaml', actions: { put: failIfCalled }, ...fields })).toThrow(message)
})
