/** A page has all of a list, or says what it lacks. */
import { expect, test } from 'vitest'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { okEvents } from '../../checkers/testing/histories.ts'
import { pageData } from './render/page-data.ts'
import { describeRule, mergeRules } from './rules.ts'
import { sampleRun } from './sample.test-helper.ts'

const sample = sampleRun('register', { seconds: 1 })

test('the timeline has all of 1,360 faults', () => {
  const events = Array.from(
    { length: 1360 },
    (_, episode): EventInput => ({
      type: 'invoke',
      process: 'nemesis',
      f: 'kill',
      value: { phase: 'inject', episode },
    }),
  )
  const { timeline, cuts } = pageData({ ...sample, history: History.from([...events, ...okEvents(0, 'read', null)]) })
  expect([timeline.faults.length, cuts]).toEqual([1360, {}])
})

test('a panel says how long the list was that it shows in part', () => {
  const events = Array.from({ length: 600 }, (_, nth): EventInput[] => [
    { type: 'invoke', process: 0, f: `call-${nth}`, value: null },
    { type: 'fail', process: 0, f: `call-${nth}`, value: null, error: 'refused' },
  ])
  expect(pageData({ ...sample, history: History.from(events.flat()) }).cuts).toEqual({
    errors: ['Only the first 100 of 600 kinds of errors are shown.'],
    operations: ['Only the first 50 of 600 kinds of operations are shown.'],
  })
})

test('a count that is a lower bound says "at least", and so does the highest of several', () => {
  const rule = {
    checker: 'set',
    name: 'lost',
    says: 'adds last',
    source: '',
    situation: 'an add',
    status: 'held',
  } as const
  expect(describeRule({ ...rule, tested: 20_000, isLowerBound: true })).toBe('adds last (at least 20,000×)')
  expect(mergeRules([3, 7].map((tested) => ({ ...rule, tested }))).map(describeRule)).toEqual([
    'adds last (at least 7×)',
  ])
})
