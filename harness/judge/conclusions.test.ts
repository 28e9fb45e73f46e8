import { describe, expect, test } from 'vitest'
import { conclude, exitCodeOf, type ReasonCode } from '../../results/outcome.ts'
import { concludeRuns, Tally } from './conclusions.ts'

const valid = { ...conclude([]), anomalies: [] }
const without = (code: ReasonCode) => ({ ...conclude([{ code, message: code }]), anomalies: [] })
const showing = (...types: readonly string[]) => ({
  ...conclude([], true),
  anomalies: types.map((type) => ({ type, summary: '', ops: [], checker: 'set' })),
})

describe('an expected violation', () => {
  test.each([
    ['is a success if one run shows it', [valid, showing('lost')], 'lost', 0],
    ['may be any', [showing('lost', 'unexpected')], '', 0],
    ['may be one of several', [showing('stale')], 'lost,stale', 0],
    ['does not hide another anomaly of the same run', [showing('lost', 'unexpected')], 'lost', 1],
    ['does not hide an anomaly of another run', [showing('lost'), showing('stale')], 'lost', 1],
    ['needs no verdict on the other runs', [showing('lost'), without('vacuous')], 'lost', 0],
    ['does not hide an error of another run', [showing('lost'), without('run-lost')], 'lost', 253],
    ['does not hide an interrupt', [showing('lost'), without('interrupted')], 'lost', 130],
    ['is unknown if no run shows it', [valid], 'lost', 2],
    ['leaves an infrastructure failure as it is', [without('not-ready')], 'lost', 253],
  ] as const)('%s', (_, verdicts, expected, code) => {
    expect(exitCodeOf([concludeRuns(verdicts, expected)])).toBe(code)
  })
})

describe('a search', () => {
  const unknown = without('vacuous')

  test.each([
    ['without runs is unknown', [], 2],
    ['without a judged run is unknown', [unknown, unknown], 2],
    ['in which only half of the runs are judged is unknown', [valid, unknown], 2],
    ['in which most runs are valid is valid', [valid, valid, unknown], 0],
    ['with one error is an error', [valid, valid, without('run-lost')], 253],
    ['with one violation is a violation', [unknown, without('run-lost'), showing('lost')], 1],
  ] as const)('%s', (_, verdicts, code) => {
    const tally = new Tally()
    for (const verdict of verdicts) tally.add(verdict, 'a run')
    expect(exitCodeOf([tally.conclude([])])).toBe(code)
  })
})
