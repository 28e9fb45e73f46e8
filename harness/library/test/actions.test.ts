import { describe, expect, test } from 'vitest'
import type { Call } from '../../../checkers/core/history/history.ts'
import { runStore } from '../../../workloads/testing/whole-run.ts'
import { Refused } from '../../base/errors.ts'
import { always, defineTest, type InputContext, idempotent } from './index.ts'
import { catalog, failIfCalled, judge } from './testing/application.ts'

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

  test('of a plan are left out if the call that their input came from is missing', async () => {
    const play = async (...planned: readonly string[]) => {
      const seen: string[] = []
      const actions = {
        create: failIfCalled,
        read: { input: ({ calls }: InputContext) => calls[0]?.result, run: failIfCalled },
        review: {
          input: ({ calls }: InputContext) => calls.find(({ action }) => action === 'read')?.input,
          run: failIfCalled,
        },
      }
      const calls = planned.map((f, at) => ({
        at: at / 10,
        thread: 0,
        f,
        value: f === 'create' ? 1 : 'item-7',
      }))
      await runStore({
        catalog,
        workload: defineTest({ compose: 'c.yaml', actions }),
        promise: 'invariants' as never,
        time: 'virtual',
        request: { timeLimitS: 1, schedule: { episodes: [], calls } },
        onQuiet: () => seen.push('end'),
        open:
          () =>
          ({ f }: Call) =>
            seen.push(f) && 'item-7',
      })
      return seen.slice(0, seen.indexOf('end'))
    }
    expect(await play('create', 'read')).toEqual(['create', 'read'])
    expect(await play('read', 'create')).toEqual(['create'])
    expect(await play('create', 'read', 'review')).toEqual(['create', 'read', 'review'])
    expect(await play('create', 'review')).toEqual(['create'])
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
  [
    { actions: { put: { input: failIfCalled } } },
    'actions.put: expected a function, or { input, run }',
  ],
  [
    { actions: { put: { run: failIfCalled, weight: 0 } } },
    'actions.put.weight: expected a positive number',
  ],
  [{ invariants: { ok: failIfCalled } }, 'invariant "ok": expected always(…), eventually(…)'],
  [{ invariants: { put: always(failIfCalled) } }, 'an action has the same name'],
  [{ invariants: { ok: idempotent('pot') } }, 'unknown action "pot"'],
  [{ timeLimit: 'long' }, 'timeLimit: '],
  [{ settle: '1 day' }, 'settle: '],
])('defineTest refuses %o', (fields, message) => {
  expect(() =>
    defineTest({ compose: 'c.yaml', actions: { put: failIfCalled }, ...fields }),
  ).toThrow(message)
})
