/** GitHub's workflow commands: one per line, within the limits, and safe from injection by a system's output. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { annotationLimits, formatAnnotations } from './annotations.ts'
import { anyRecord, makeCase, makeRecord, makeRecordWithEachResult, sampleOutcomes } from './testing/sample.ts'

const shape = /^::(error|warning) title=([^:,\r\n]*)::([^\r\n]*)$/u

describe('annotations', () => {
  test('are errors for violations and harness failures, and warnings for cases without a verdict', () => {
    const lines = formatAnnotations(makeRecordWithEachResult())
    expect(lines.map((line) => shape.exec(line)?.slice(1, 3))).toEqual([
      ['error', 'violation%3A violation'],
      ['error', 'error%3A error'],
      ['warning', 'not run'],
      ['warning', 'unknown%3A unknown'],
    ])
    expect(lines[0]).toContain('stale value')
  })

  test('are limited to ten per kind, and the tenth says how many were omitted', () => {
    const cases = Array.from({ length: 25 }, (_, nth) => [
      makeCase({ name: `v${nth}`, ...sampleOutcomes.violation }),
      makeCase({ name: `u${nth}`, ...sampleOutcomes.unknown }),
    ])
    const lines = formatAnnotations(makeRecord(cases.flat()))
    expect(lines.filter((line) => line.startsWith('::error'))).toHaveLength(10)
    expect(lines.filter((line) => line.startsWith('::warning'))).toHaveLength(10)
    expect(lines[9]).toBe('::error title=schism::16 more stand in the job summary and in ci.json')
  })

  test('are empty if every case passed', () => {
    expect(formatAnnotations(makeRecord([makeCase()]))).toEqual([])
  })

  test('stay on one line each and within the limits for any text', async () => {
    await fc.assert(
      fc.property(anyRecord, (record) => {
        for (const line of formatAnnotations(record)) {
          const [, , title, message] = shape.exec(line) ?? []
          expect(message).toBeDefined()
          expect(decodeURIComponent(title!.replaceAll(/%(?!0A|0D|25|3A|2C)/g, '%25')).length).toBeLessThanOrEqual(255)
          expect(Buffer.byteLength(message!)).toBeLessThanOrEqual(4 * annotationLimits.message)
        }
      }),
      { numRuns: 100 },
    )
  })
})
