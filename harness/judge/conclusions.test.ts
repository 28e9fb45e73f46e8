import { describe, expect, test } from 'vitest'
import { testExcuse } from '../../checkers/testing/excuses.ts'
import { deriveConclusion, exitCodeOf, type ReasonCode } from '../../results/contracts/outcome.ts'
import { concludeRuns, OutcomeTally } from './conclusions.ts'

const valid = { ...deriveConclusion([]), anomalies: [] }
const without = (code: ReasonCode) => ({
  ...deriveConclusion([{ code, message: code }]),
  anomalies: [],
})
const showing = (...types: readonly string[]) => ({
  ...deriveConclusion([], true),
  anomalies: types.map((type) => ({ type, summary: '', ops: [], checker: 'set' })),
})

describe('a test that expects a violation', () => {
  test.each([
    ['succeeds if one run shows the anomaly', [valid, showing('lost')], 'lost', 0],
    ['accepts any anomaly if none is named', [showing('lost', 'unexpected')], '', 0],
    ['accepts any one of several named anomalies', [showing('stale')], 'lost,stale', 0],
    ['fails if another run has another anomaly', [showing('lost'), showing('stale')], 'lost', 1],
    ['succeeds even if other runs are unknown', [showing('lost'), without('vacuous')], 'lost', 0],
    ['still reports an error of another run', [showing('lost'), without('run-lost')], 'lost', 253],
    ['still reports an interrupt', [showing('lost'), without('interrupted')], 'lost', 130],
    ['is unknown if no run shows the anomaly', [valid], 'lost', 2],
    ['still reports an infrastructure failure', [without('not-ready')], 'lost', 253],
  ] as const)('%s', (_, verdicts, expected, code) => {
    expect(exitCodeOf([concludeRuns(verdicts, expected)])).toBe(code)
  })
})

testExcuse('expected-violation', 'a run that also has another anomaly', () =>
  exitCodeOf([concludeRuns([showing('lost', 'unexpected')], 'lost')]),
)

test('a test and a search add up the excuses of their runs, and name one that has logs', () => {
  const excused = (more = {}) => ({ ...valid, excuses: [{ name: 'supervised-exit' as const, count: 2, ...more }] })
  const runs = [excused(), valid, excused({ run: 'runs/2' })]
  const tally = new OutcomeTally()
  for (const run of runs) tally.add(run, 'a run')
  for (const { excuses } of [concludeRuns(runs), tally.conclude([])])
    expect(excuses).toEqual([{ name: 'supervised-exit', count: 4, run: 'runs/2' }])
})

describe('a search', () => {
  const unknown = without('vacuous')

  test.each([
    ['without runs is unknown', [], 2],
    ['is unknown if all its runs are unknown', [unknown, unknown], 2],
    ['is unknown if half of its runs are unknown', [valid, unknown], 2],
    ['is valid if most runs are valid and the rest unknown', [valid, valid, unknown], 0],
    ['is unknown if a node crashed or spun in one run', [valid, valid, without('abandoned')], 2],
    ['with one error is an error', [valid, valid, without('run-lost')], 253],
    ['with one violation is a violation', [unknown, without('run-lost'), showing('lost')], 1],
  ] as const)('%s', (_, verdicts, code) => {
    const tally = new OutcomeTally()
    for (const verdict of verdicts) tally.add(verdict, 'a run')
    expect(exitCodeOf([tally.conclude([])])).toBe(code)
  })
})
