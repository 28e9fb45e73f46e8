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

/** The page of a violation whose proof has all operations, and these edges between their places. */
const prove = (processes: readonly number[], edges: readonly (readonly [number, number])[]) => {
  const history = History.from(processes.flatMap((process, nth) => okEvents(process, 'write', nth)))
  const anomaly = {
    checker: 'c',
    type: 'cycle',
    summary: '',
    ops: processes.map((_, nth) => 2 * nth),
    edges: edges.map(([from, to]) => ({ from: 2 * from, to: 2 * to, relation: 'process', why: '' })),
  }
  return pageData({ ...sample, history, verdict: { ...sample.verdict, valid: false, anomalies: [anomaly] } })
}

const range = (length: number): number[] => [...Array(length).keys()]

test('a proof says how many sessions it has', () => {
  const { proofs, cuts } = prove([...range(6), ...range(6)], [[0, 6]])
  expect(proofs[0]!.sessions).toHaveLength(4)
  expect(cuts).toEqual({ proof: ['Only the first 4 of 6 sessions that prove cycle are shown.'] })
})

test.each([
  ['few edges', 3, () => 2, 3, ''],
  ['many edges', 130, () => 2, 100, 'Not shown: 30 more reasons.'],
  ['many operations', 50, (nth: number) => nth + 2, 38, 'Not shown: 12 more reasons.'],
])('a cycle that rests on %s counts those that it does not list', (_, count, to, listed, supportCut) => {
  const support = range(count).map((nth) => [0, to(nth)] as const)
  const { graph } = prove(range(52), [[0, 1], [1, 0], ...support]).proofs[0]!
  expect([graph!.support.length, graph!.supportCut]).toEqual([listed, supportCut])
})

test('the charts say why they lack that of the elements', () => {
  const history = History.from([...okEvents(0, 'broadcast', 1), ...okEvents(0, 'read', null, range(200_001))])
  const { fates, cuts } = pageData({ ...sample, history })
  expect([fates, cuts.charts]).toEqual([undefined, [expect.stringMatching(/left out, .* more than 200,000/)]])
})

test('the last log lines of a failed run say how many logs there are', () => {
  const logs = range(10).map((nth) => ({ node: `n${nth}`, total: 0, unreadBytes: 0, lines: [] }))
  expect(pageData({ ...sample, logs }).cuts).toEqual({})
  const failed = { ...sample.verdict, outcome: 'error' } as const
  expect(pageData({ ...sample, logs, verdict: failed }).cuts).toEqual({
    verdict: ['Only the first 8 of 10 logs are shown.'],
  })
})
