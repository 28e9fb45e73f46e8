import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { createPerformanceChecker, type PerformanceGoals } from './performance.ts'

const operation = (ms: number, durationMs: number, type: 'ok' | 'info' = 'ok'): readonly EventInput[] => [
  { process: ms, type: 'invoke', f: 'add', value: ms, time: ms * 1e6 },
  { process: ms, type, f: 'add', value: ms, time: (ms + durationMs) * 1e6 },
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
  observe(600, { kind: 'messages', all: 60, betweenServers: 50 }),
])
const met: PerformanceGoals = {
  latencyMs: { p50: 20, max: 30 },
  messagesPerOp: 10,
  availability: 0.75,
}

test.each([
  [{}, []],
  [{ latencyMs: { p50: 19, max: 29 } }, ['too-slow', 'too-slow']],
  [{ messagesPerOp: 9.9 }, ['too-many-messages']],
  [{ availability: 0.76 }, ['unavailable']],
])('if goals that are just met are tightened to %j, the anomalies are %j', (goals, expected) => {
  const verdict = createPerformanceChecker({ ...met, ...goals })(history, unlimited)
  expect(verdict.valid === false ? verdict.anomalies.map(({ type }) => type) : []).toEqual(expected)
})

/**
 * Checks a run of 100 operations in one second, on a host that delivers messages `late`. Each operation takes 410 ms
 * and costs 30 messages between servers.
 */
const judgeOnHost = (late: object, goals: Partial<PerformanceGoals>, rate = 100) => {
  const operations = Array.from({ length: 100 }, (_, nth) => operation(nth, 410)).flat()
  const events = [
    ...operations.toSorted((a, b) => a.time! - b.time!),
    observe(1000, { kind: 'messages', all: 3200, betweenServers: 3000, late }),
    observe(1000, { kind: 'phase', phase: 'recovery' }),
  ]
  const requested = { rate, timeLimitS: 1, concurrency: 50, latencyMs: 100, timeoutMs: 5000 }
  const all = { latencyMs: {}, messagesPerOp: undefined, availability: undefined, ...goals }
  return createPerformanceChecker({ ...all, requested })(History.from(events), unlimited)
}

test.each([
  [{ meanMs: 1, maxMs: 9 }, { latencyMs: { p50: 409 } }, 100, false],
  [{ meanMs: 5, maxMs: 9 }, { latencyMs: { p50: 400 } }, 100, 'unknown'],
  [{ meanMs: 5, maxMs: 200 }, { latencyMs: { p50: 300 } }, 100, false],
  [{ meanMs: 5, maxMs: 200 }, { latencyMs: { max: 300 } }, 100, 'unknown'],
  [{ meanMs: 5, maxMs: 200 }, { messagesPerOp: 20 }, 100, false],
  [{ meanMs: 5, maxMs: 200 }, { messagesPerOp: 20 }, 200, 'unknown'],
  [{ meanMs: 1, maxMs: 9 }, { messagesPerOp: 20 }, 200, false],
  [{ meanMs: 5, maxMs: 200 }, { messagesPerOp: 40 }, 150, true],
  [{ meanMs: 5, maxMs: 200 }, { messagesPerOp: 40 }, 300, 'unknown'],
  [{ meanMs: 118, maxMs: 400 }, { messagesPerOp: 2 }, 100, 'unknown'],
])(
  'if the host delays messages by %j, then with the goal %j and a requested rate of %i, the verdict is %s',
  (late, goals, rate, valid) => {
    expect(judgeOnHost(late, goals, rate).valid).toBe(valid)
  },
)

test('a valid verdict has a note that explains a lower rate or a higher latency than requested', () => {
  const punctual = { meanMs: 1, maxMs: 9 }
  expect(judgeOnHost(punctual, {}).notes).toEqual([])
  expect(judgeOnHost(punctual, {}, 500).notes![0]).toMatch(/^clients made 100 of .* 500 .*waiting/)
  expect(judgeOnHost({ meanMs: 118, maxMs: 400 }, {}).notes![0]).toMatch(/too slow.* 118 ms late/)
})

test('the verdict is unknown if a goal could not be measured', () => {
  expect(createPerformanceChecker(met)(History.from(operation(0, 1)), unlimited).valid).toBe('unknown')
})
