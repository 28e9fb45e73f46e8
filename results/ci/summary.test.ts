/** The Markdown summary: its order, GitHub's size limit, and the escaping of untrusted text. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { formatMarkdownSummary } from './summary.ts'
import { anyRecord, anyText, makeCase, makeRecord, makeRecordWithEachResult, sampleOutcomes } from './testing/sample.ts'

const MIB = 1_048_576

describe('the summary', () => {
  test('has the counts first, then the cases that need attention, worst first, then the passed ones', () => {
    const page = formatMarkdownSummary(makeRecordWithEachResult())
    expect(page.split('\n')[0]).toBe('## schism: 1 violation, 1 error, 1 unknown, 1 not run, 1 passed')
    const places = [
      'violation: violation',
      'error: error',
      'unknown: unknown',
      '1 test not run: no time: not-run',
      '| passes |',
    ]
    const found = places.map((text) => page.indexOf(text))
    expect(found).toEqual(found.toSorted((a, b) => a - b))
    expect(found[0]).toBeGreaterThan(0)
    expect(page).toContain(makeCase().command)
    expect(page).toContain('again in 2 of 3 runs of the same schedule')
  })

  test('is truncated to less than 1 MiB, and says so', () => {
    const cases = Array.from({ length: 20_000 }, (_, nth) =>
      makeCase({
        name: `${nth}`,
        ...(nth === 19_999 ? sampleOutcomes.violation : sampleOutcomes.unknown),
      }),
    )
    const page = formatMarkdownSummary(makeRecord(cases))
    expect(Buffer.byteLength(page)).toBeLessThan(MIB)
    expect(page.indexOf('violation: 19999')).toBeLessThan(300)
    expect(page).toMatch(/does not fit here: see `ci\.json`/)
  })

  test('never exceeds a given byte limit', async () => {
    await fc.assert(
      fc.property(anyRecord, fc.nat(5000), (record, bytes) => {
        expect(Buffer.byteLength(formatMarkdownSummary(record, bytes))).toBeLessThanOrEqual(bytes)
      }),
      { numRuns: 40 },
    )
  })

  test('escapes untrusted text, so it cannot form markup, mentions or links', async () => {
    await fc.assert(
      fc.property(anyText, (text) => {
        const page = formatMarkdownSummary(
          makeRecord([makeCase({ ...sampleOutcomes.unknown, name: text, says: text })]),
        )
        const told = page.split('\n').filter((row) => !row.startsWith('```') && row !== '')
        const [title, sentence] = told.slice(2)
        for (const row of [title!.replace(/^### \S+ unknown: /u, ''), sentence!])
          expect(row.replaceAll(/&#\d+;/g, '')).not.toMatch(/[<>`*_[\]|@~$]|:\/\/|www\./)
      }),
      { numRuns: 200 },
    )
  })

  test('fences a report with more backticks than the report contains', () => {
    const detail = '````\n<b>not bold</b>\n```'
    const page = formatMarkdownSummary(makeRecord([makeCase({ ...sampleOutcomes.violation, detail })]))
    expect(page).toContain(`\`\`\`\`\`text\n${detail}\n\`\`\`\`\``)
  })

  test('says which reports and retries it leaves out', () => {
    const one = makeCase({ ...sampleOutcomes.violation, detail: 'the proof', retried: [...'abcdefg'] })
    const page = formatMarkdownSummary(makeRecord(Array.from({ length: 22 }, () => one)))
    expect(page.match(/Its report is left out/g)).toHaveLength(2)
    expect(page).toContain('- tried again: e\n- tried again: and 2 more times')
  })

  test('groups the cases that were not run', () => {
    const cases = Array.from({ length: 5000 }, (_, nth) =>
      makeCase({ name: `case ${nth}`, ...sampleOutcomes['not-run'] }),
    )
    const page = formatMarkdownSummary(makeRecord(cases))
    expect(page).toContain('5,000 tests not run: no time: case 0; case 1; ')
    expect(page).toContain('and 4980 more')
    expect(page.length).toBeLessThan(2000)
  })
})
