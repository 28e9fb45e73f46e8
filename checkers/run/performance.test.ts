import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { type Goals, performanceWithin } from './performance.ts'

const operation = (
  ms: number,
  tookMs: number,
  type: 'ok' | 'info' = 'ok',
): readonly EventInput[] => [
  { process: ms, type: 'invoke', f: 'add', value: ms, time: ms * 1e6 },
  { process: ms, type, f: 'add', value: ms, time: (ms + tookMs) * 1e6 },
]
const observe = (ms: number, value: object): EventInput => ({
  process: 'nemesis',
  type: 'info',
  f: 'observe',
  value,
  time: ms * 1e6,
})

const history = History.from([
  ...[operation(0, 10), operation(100, 30), operation(200, 20), operation(300, 90, 'info')].flat(),
  observe(400, { kind: 'phase', phase: 'recovery' }),
  ...operation(500, 99),
  observe(600, { kind: 'messages', all: 50, betweenServers: 40 }),
])
const met: Goals = { latencyMs: { p50: 20, max: 30 }, messagesPerOp: 10, availability: 0.75 }

test.each([
  [{}, []],
  [{ latencyMs: { p50: 19, max: 29 } }, ['too-slow', 'too-slow']],
  [{ messagesPerOp: 9.9 }, ['too-many-messages']],
  [{ availability: 0.76 }, ['unavailable']],
])('goals that the main phase just meets, except for %j', (goals, expected) => {
  const verdict = performanceWithin({ ...met, ...goals })(history, unlimited)
  expect(verdict.valid === false ? verdict.anomalies.map(({ type }) => type) : []).toEqual(expected)
})

test('a goal that was not measured is not met', () => {
  expect(performanceWithin(met)(History.from(operation(0, 1)), unlimited).valid).toBe('unknown')
})
