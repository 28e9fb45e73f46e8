/** Tests the checkers on Jepsen's original, non-transactional formats, each with a valid history and a violation. */
import { describe, expect, test } from 'vitest'
import { type Checker, unlimited, type Verdict } from '../../core/checker.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { listAnomalyTypes } from '../../testing/verdicts.ts'
import { causalReverseChecker } from '../causal-reverse.ts'
import { dirtyReadChecker } from '../dirty-read.ts'
import { longForkChecker } from '../long-fork.ts'
import { monotonicChecker } from '../monotonic/index.ts'

/**
 * Checks a sequential history. Each operation is written `PROCESS F[@KEY] ARGUMENT -> RESULT`, where RESULT may be
 * `!fail`.
 */
const judge = (check: Checker, ...operations: readonly string[]): Verdict =>
  check(
    parseHistoryLines(
      ...operations.flatMap((text) => {
        const [, process, f, asked, found] = /^(\d+) (\S+) (.*) -> (.*)$/.exec(text)!
        const end = found === '!fail' ? `fail ${f} ${asked} !aborted` : `ok ${f} ${found}`
        return [`${process} invoke ${f} ${asked}`, `${process} ${end}`]
      }),
    ),
    unlimited,
  )

describe('causal-reverse on plain writes of rows', () => {
  const writes = ['0 write 61 -> 61', '1 write 62 -> 62']

  test('a read that sees the later write must see the earlier one', () => {
    expect(judge(causalReverseChecker, ...writes, '2 read null -> [61,62]').valid).toBe(true)
    expect(judge(causalReverseChecker, ...writes, '2 read null -> [61]').valid).toBe(true)
    const verdict = judge(causalReverseChecker, ...writes, '2 read null -> [62]')
    expect(verdict).toMatchObject({ valid: false, anomalies: [{ ops: [0, 2, 4] }] })
  })

  test('each key is checked separately', () => {
    const keyed = ['0 write@1 61 -> 61', '1 write@2 62 -> 62', '2 read@2 null -> [62]']
    expect(judge(causalReverseChecker, ...keyed).valid).toBe(true)
    expect(judge(causalReverseChecker, ...keyed, '3 write@2 63 -> 63', '2 read@2 null -> [63]').valid).toBe(false)
  })
})

describe('dirty-read on plain writes of all rows', () => {
  const writes = ['0 write 1 -> 1', '1 write 2 -> !fail']

  test('a read must not see a failed write or part of a write', () => {
    const read = (rows: string) => judge(dirtyReadChecker, ...writes, '0 write 3 -> 3', `2 read null -> ${rows}`)
    expect(read('[1,1,1]').valid).toBe(true)
    expect(listAnomalyTypes(read('[2,2,2]'))).toEqual(['dirty-read'])
    expect(listAnomalyTypes(read('[3,1,1]'))).toEqual(['inconsistent-read'])
  })
})

test('long-fork accepts transactions that are named read and write', () => {
  const writes = ['0 write [["w",0,1]] -> [["w",0,1]]', '1 write [["w",1,1]] -> [["w",1,1]]']
  const read = (process: number, x: number | null, y: number | null) =>
    `${process} read [["r",0,null],["r",1,null]] -> [["r",0,${x}],["r",1,${y}]]`
  expect(judge(longForkChecker, ...writes, read(2, 1, null), read(3, 1, 1)).valid).toBe(true)
  expect(listAnomalyTypes(judge(longForkChecker, ...writes, read(2, 1, null), read(3, null, 1)))).toEqual(['long-fork'])
})

describe('monotonic', () => {
  test('reads of a map of counters must not see any counter decrease', () => {
    const read = (process: number, x: number | null, y: number | null) =>
      `${process} read {"0":null,"1":null} -> {"0":${x},"1":${y}}`
    const inc = '0 inc 0 -> {"0":1}'
    expect(judge(monotonicChecker, inc, read(1, 1, null), read(1, 2, 0)).valid).toBe(true)
    expect(listAnomalyTypes(judge(monotonicChecker, inc, read(0, 0, 1)))).toEqual(['non-monotonic-read'])
    expect(listAnomalyTypes(judge(monotonicChecker, inc, read(1, 1, 2), read(2, 2, 1)))).toEqual(['cyclic-reads'])
  })

  test('a timestamped counter must not decrease', () => {
    const inc = '0 inc null -> ["2018-12-05T22:15:09",2]'
    expect(judge(monotonicChecker, inc, '0 read null -> ["2018-12-05T22:15:10",2]').valid).toBe(true)
    expect(judge(monotonicChecker, inc, '0 read null -> ["2018-12-05T22:15:10",1]').valid).toBe(false)
  })

  test('row numbers and timestamps are compared with arbitrary precision', () => {
    const judged = (...rows: readonly (readonly [val: unknown, sts: string])[]) =>
      listAnomalyTypes(
        judge(
          monotonicChecker,
          '0 add null -> null',
          `1 read null -> ${JSON.stringify(rows.map(([val, sts]) => ({ val, sts })))}`,
        ),
      )
    expect(judged([1, '1536169571283493000.0000000009'], [2, '1536169571283493000.000000001'])).toEqual([])
    expect(judged(['9007199254740993', '1'], ['9007199254740992', '2'])).toEqual(['reordered'])
  })

  test('a list of numbers is never mistaken for a timestamp and a number', () => {
    for (const [longer, shorter] of [
      ['[1,2,3,4]', '[1,2]'],
      ['[1,2]', '[1]'],
      ['[2,1]', '[3,1]'],
    ])
      expect(judge(monotonicChecker, `0 read null -> ${longer}`, `0 read null -> ${shorter}`)).toMatchObject({
        valid: 'unknown',
        reason: expect.stringContaining('expected numbers by'),
      })
  })

  test('reordered, lost and duplicated rows are reported', () => {
    const add = (val: number) => `0 add null -> {"val":${val},"sts":"10${val}"}`
    const read = (...rows: readonly (readonly [number, string])[]) =>
      `1 read null -> ${JSON.stringify(rows.map(([val, sts]) => ({ val, sts })))}`
    const both = [add(1), add(2)]
    expect(judge(monotonicChecker, ...both, read([1, '101'], [2, '102'])).valid).toBe(true)
    expect(listAnomalyTypes(judge(monotonicChecker, ...both, read([2, '99'], [1, '101'])))).toEqual(['reordered'])
    expect(listAnomalyTypes(judge(monotonicChecker, ...both, read([1, '101'])))).toEqual(['lost'])
    expect(listAnomalyTypes(judge(monotonicChecker, ...both, read([1, '1'], [2, '2'], [2, '3'])))).toEqual([
      'duplicated',
    ])
  })
})
