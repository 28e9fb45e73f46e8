/** If a report cannot be written, the error is printed, the other reports are written, and a violation still counts. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { MAX_SUMMARY_BYTES } from '../../../results/ci/summary.ts'
import { makeCase, makeRecord, sampleOutcomes } from '../../../results/ci/testing/sample.ts'
import { exitCodeOf } from '../../../results/contracts/outcome.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { publishReports } from './reports.ts'

const folder = createTestFolder()

const said: string[] = []
beforeEach(() => {
  said.length = 0
  vi.spyOn(console, 'error').mockImplementation((line) => said.push(line))
  vi.spyOn(console, 'log').mockImplementation(() => {})
  return () => vi.restoreAllMocks()
})

test('an unwritable report is an error for a valid matrix, but a violation outranks it', () => {
  // Block the path of the file with a folder.
  mkdirSync(join(folder, 'junit.xml', 'x'), { recursive: true })
  const page = join(folder, 'no', 'where.md')
  const env = { GITHUB_STEP_SUMMARY: page }
  expect(exitCodeOf(publishReports(makeRecord([makeCase()]), folder, false, env))).toBe(254)
  expect(said).toEqual([
    expect.stringMatching(/^schism: .*junit\.xml cannot be written: /),
    expect.stringMatching(/^schism: .*where\.md cannot be written: no such file or folder$/),
  ])
  for (const name of ['ci.json', 'summary.md']) expect(existsSync(join(folder, name))).toBe(true)
  expect(
    exitCodeOf(publishReports(makeRecord([makeCase(sampleOutcomes.violation)], { code: 1 }), folder, false, {})),
  ).toBe(1)
})

test('the GitHub step summary stays within its size limit', () => {
  const page = join(folder, 'step.md')
  const cases = Array.from({ length: 40 }, () => makeCase(sampleOutcomes.violation))
  const sizeBehind = (written: number): number => {
    writeFileSync(page, 'x'.repeat(written))
    publishReports(makeRecord(cases), folder, false, { GITHUB_STEP_SUMMARY: page })
    return readFileSync(page).length
  }
  expect(sizeBehind(0)).toBeGreaterThan(5000)
  expect(sizeBehind(MAX_SUMMARY_BYTES - 4000)).toBeLessThanOrEqual(MAX_SUMMARY_BYTES)
  expect(sizeBehind(MAX_SUMMARY_BYTES + 1)).toBe(MAX_SUMMARY_BYTES + 1)
})
