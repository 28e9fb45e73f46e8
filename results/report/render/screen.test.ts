import { stripVTControlCharacters } from 'node:util'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { chunkMessageLog } from '../message-pieces.ts'
import { sampleRun } from '../sample.test-helper.ts'
import { type ConsoleReport, consoleReport } from './console.ts'
import { formatScreen, screenReport } from './screen.ts'

const sample = { ...sampleRun('set', { seconds: 20, rate: 5 }), folder: 'run', reportPath: 'run/report.html' }

const listLines = (report: ConsoleReport) => stripVTControlCharacters(formatScreen(screenReport(report)!)).split('\n')

test('a verdict without an anomaly has no short form', () => {
  expect(screenReport({ ...sample, verdict: { ...sample.verdict, anomalies: [] } })).toBeUndefined()
})

test('a violation begins with its rule, ends with its report, and leaves the statistics to the long form', () => {
  const lines = listLines(sample)
  expect([lines[0], ...lines.slice(-2)].map((line) => line!.split(' ')[0])).toEqual(['VIOLATION', 'repeat', 'report'])
  expect([lines.join(), consoleReport(sample)].map((text) => text.includes('p99'))).toEqual([false, true])
})

test('the reports of an application name no workload and no leader, and only the long one cites a paper', () => {
  const run = { ...sample.run, workload: 'actions', command: 'npx schism test' }
  const rules = sample.verdict.rules!.map((rule) => ({ ...rule, source: 'Burckhardt 2010' }))
  const quiet = sampleRun('set', { seconds: 20, rate: 5, faults: false })
  const report = { ...sample, run, verdict: { ...sample.verdict, rules } }
  expect(listLines(report).join()).not.toMatch(/workload|Burckhardt/)
  expect(listLines({ ...report, run: sample.run }).join()).toMatch(/workload.*Burckhardt/)
  expect(consoleReport(report)).toContain('Burckhardt')
  expect(consoleReport({ ...sample, ...quiet, run })).not.toMatch(/workload|leader/)
})

test('however much the system and the checkers say, a violation leaves room on 40 lines of 100 columns', async () => {
  const text = fc
    .array(fc.integer({ min: 1, max: 150 }), { maxLength: 40, size: 'max' })
    .map((lengths) => lengths.map((length) => 'x'.repeat(length)).join(' '))
  const texts = fc.array(text, { maxLength: 30, size: 'max' })
  const property = fc.property(text, texts, fc.option(texts), texts, (summary, notes, reasoning, sent) => {
    const anomaly = { ...sample.verdict.anomalies[0]!, summary, ...(reasoning && { reasoning }) }
    const log = sent.map((one, nth) => `${(nth * 2) / 3} n1 -> n2 (0.100 ms, #${nth}) ${one}\n`).join('')
    const verdict = { ...sample.verdict, notes, anomalies: [anomaly] }
    const lines = listLines({ ...sample, verdict, messages: chunkMessageLog(Buffer.from(log)) })
    expect(lines.length).toBeLessThanOrEqual(34)
    expect(lines.filter((line) => [...line].length > 100)).toEqual([])
  })
  await fc.assert(property, { numRuns: 40 })
})
