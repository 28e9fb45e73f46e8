import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import { deriveConclusion, VALID } from '../../results/contracts/outcome.ts'
import { Coverage } from '../search/loop/coverage.ts'
import type { SweepCoverage } from '../search/loop/levels.ts'
import { describeHuntReport, type HuntReport } from './hunt.ts'

const createReport = (summary: HuntReport['summary'], otherCalls: readonly string[] = []): HuntReport => {
  const coverage = new Coverage()
  const level = { level: 1, name: 'basic faults', isComplete: true, done: 7, waiting: 0, undecided: 0 }
  const age = { oldestS: 86_400, awakeS: 86_400, timers: 0, unreached: 0 }
  const sweep = { units: [], levels: [level], scope: { calls: ['order'], otherCalls, bounds: [], age } }
  const least = { level: 1, hit: [], missing: [], isOpen: false, reasons: [], excuses: [] } as const
  coverage.search = { strategies: [], learned: [], least, sweep: sweep as unknown as SweepCoverage }
  const run = { seed: 1, workload: 'actions', nodes: 1, operations: 4, faults: {}, together: {} }
  coverage.runs.push({ ...run, outcome: 'valid' })
  coverage.tookMs = 3000
  coverage.assertions.set('sold out', 0)
  return { coverage, summary, isApplication: true, page: 'page.html' } as HuntReport
}

const print = (report: HuntReport, isBrief = true): string =>
  stripVTControlCharacters(describeHuntReport(report, isBrief))

test('a passing hunt of an application says how far it got, what it left out, and what it excused', () => {
  const report = createReport({ ...VALID, excuses: [{ name: 'masked-field', count: 2, detail: 'x'.repeat(80) }] })
  expect(print(report).split('\n')).toEqual([
    'no violation; the search is complete up to level 1 (basic faults)',
    'tested     7 cases; 1 run in 3 s',
    'age        the system became 24 h old',
    'not tested 1 assertion; see the page, or --verbose',
    'excused    2× a field of a visit was compared only by its type',
    'hunt       page.html',
  ])
  expect(print(report, false)).toMatch(/leader changes.*workloads.*situations.*never reached: sold out.*x{80}/s)
})

test('the short form keeps excused failures with their logs, and the calls that no level covers', () => {
  const late = { name: 'late-recovery', count: 1, detail: `recovers after 91 s ${'y '.repeat(40)}`, run: 'r1' } as const
  const text = print(createReport({ ...VALID, excuses: [late] }, ['refund']))
  expect(text).toMatch(/leave out refund.*recovers after 91 s.*in\s+r1/s)
})

test('a hunt of an application without a verdict gives an example and its reason', () => {
  const report = createReport(deriveConclusion([{ code: 'too-few-verdicts', message: 'most runs lack a verdict' }]))
  report.coverage.unknown.set('vacuous', { count: 3, example: 'seed 1: no call worked', advice: undefined })
  expect(print(report)).toMatch(/^no verdict;.*3 unknown.*no call worked.*most runs lack a verdict$/s)
})

test('a hunt that ends before level 1 does not say that a call has failed', () => {
  const report = createReport(VALID, ['refund'])
  Object.assign(report.coverage.search.sweep!.levels[0]!, { isComplete: false, done: 0, waiting: 7 })
  expect(print(report)).not.toContain('refund')
})
