/** The TAP stream: a plan, one test point per case, and no injected directives. */
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { formatTap } from './tap.ts'
import { anyRecord, makeRecord, makeRecordWithEachResult } from './testing/sample.ts'

describe('TAP', () => {
  test('has one point per case, with a skip if there is no verdict and a YAML block for a failure', () => {
    const rows = formatTap(makeRecordWithEachResult()).trimEnd().split('\n')
    expect(rows.slice(0, 2)).toEqual(['TAP version 14', '1..5'])
    expect(rows.filter((row) => /^(not )?ok/.test(row))).toEqual([
      'ok 1 - passes',
      'not ok 2 - violation',
      'not ok 3 - error',
      'ok 4 - unknown # SKIP out of time',
      'ok 5 - not-run # SKIP not run: no time',
    ])
    const [, block] = formatTap(makeRecordWithEachResult()).split(/^ {2}(?:---|\.\.\.)$/m)
    expect(parse(block!)).toMatchObject({ severity: 'fail', seed: 4 })
  })

  test('reports a problem that belongs to no case as a failed test point', () => {
    expect(
      formatTap(
        makeRecord([], { problems: [{ code: 'infrastructure', message: 'shard 2 is missing' }] }),
      ),
    ).toMatch(/^not ok 1 - shard 2/m)
  })

  test('has as many points as its plan says, and no injected directives, for any text', () => {
    fc.assert(
      fc.property(anyRecord, (record) => {
        const rows = formatTap(record).trimEnd().split('\n')
        const points = rows.filter((row) => /^(not )?ok /.test(row))
        expect(rows[1]).toBe(`1..${points.length}`)
        expect(points).toHaveLength(record.cases.length + record.problems.length)
        const directives = points.filter((row) => /(?<!\\)#/.test(row))
        const skipped = record.cases.filter(
          ({ result }) => result === 'unknown' || result === 'not-run',
        )
        expect(directives).toHaveLength(skipped.length)
      }),
      { numRuns: 60 },
    )
  })
})
